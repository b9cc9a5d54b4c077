# Puts the programs of scripts/install-toolchain first on the PATH, if they are installed: . scripts/toolchain.sh
# Every script that needs the compiler, CMake, Python or Node.js reads this file. So does `sh` in the Containerfile.
metasrv_toolchain=/opt/metasrv-toolchain
if [ -d "$metasrv_toolchain/bin" ] && [ "${PATH%%:*}" != "$metasrv_toolchain/bin" ]; then export PATH="$metasrv_toolchain/bin:$PATH"; fi
