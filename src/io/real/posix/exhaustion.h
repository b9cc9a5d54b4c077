#pragma once

namespace metasrv::io {

// Makes a tool that is refused memory or a thread say so, remove its temporary directories (temporary_paths.h), and
// exit with 1. It does not unwind the stack, because the libraries that it may be in are not exception-safe. Under a
// limit of its address space, its threads also get smaller stacks. Requires: called before there are other threads.
void ExitWhenExhausted();

}  // namespace metasrv::io
