"""A gRPC client of meta.MetaService (grpc-api.md §3). Messages are dictionaries in Protobuf's JSON mapping."""

import base64
import json
import os
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import grpc
from google.protobuf import descriptor_pb2, json_format, message_factory

from fixture import ROOT
from harness import PATIENCE_SECONDS as TIMEOUT_SECONDS


def compile_messages():
    with tempfile.NamedTemporaryFile() as output:
        subprocess.run(["protoc", f"--descriptor_set_out={output.name}", "meta.proto", "auth.proto"], cwd=os.path.join(ROOT, "src", "proto"),
                       check=True)
        return message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(output.read()).file)


MESSAGES = compile_messages()
METHODS = MESSAGES["meta.Empty"].DESCRIPTOR.file.services_by_name["MetaService"].methods_by_name


def encoded(data):
    """The value of a `bytes` field."""
    return base64.b64encode(data).decode()


def envelope(**command):
    """The request of KvApi and KvReadV1."""
    return {"data": json.dumps(command)}


def credentials(user):
    return encoded(MESSAGES["metasrv.pb.BasicAuth"](username=user, password="root").SerializeToString())


def collect(stream, is_last=lambda message: False):
    """The messages of a reply, followed by its status unless that is OK."""
    messages = []
    try:
        for message in stream:
            messages.append(json_format.MessageToDict(message, preserving_proto_field_name=True))
            if is_last(messages[-1]):
                stream.cancel()
                break
    except grpc.RpcError as error:
        messages.append({"status": error.code().name, "text": error.details()})
    return messages


class Client:
    def __init__(self, address):
        self.channel = grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)])
        self.readers = ThreadPoolExecutor(64)
        self.token = b""
        reply, = self.call("Handshake", {"protocol_version": 1_002_784, "payload": credentials("root")})
        assert "payload" in reply, reply
        self.token = base64.b64decode(reply["payload"])

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.channel.close()
        self.readers.shutdown()

    def open(self, name, request, token=None, timeout=None):
        """On the wire, every method accepts one message and answers with a stream. A request of type bytes is sent as it is."""
        method = METHODS[name]
        if not isinstance(request, bytes):
            request = json_format.ParseDict(request, MESSAGES[method.input_type.full_name]()).SerializeToString()
        token = self.token if token is None else token
        stub = self.channel.unary_stream(f"/meta.MetaService/{name}", response_deserializer=MESSAGES[method.output_type.full_name].FromString)
        return stub(request, metadata=[("auth-token-bin", token)] if token else [], timeout=timeout)

    def call(self, name, request, token=None):
        """`token` replaces the token of the handshake; b"" sends none."""
        reply = collect(self.open(name, request, token, TIMEOUT_SECONDS))
        return [json.loads(message["data"]) if name == "KvApi" and "data" in message else message for message in reply]

    def records(self):
        return {item.get("key", ""): item["value"] for item in self.call("KvReadV1", envelope(ListKV={"prefix": ""}))}

    def last_seq(self):
        self.catch_up()
        return int(self.call("GetClusterStatus", {})[0].get("last_seq", 0))

    def catch_up(self):
        """A follower that has served a read has applied every acknowledged write."""
        self.call("KvReadV1", envelope(GetKV={"key": ""}))


class Watch:
    """A watch that the server has registered. A marker in its range tells when every earlier event has arrived."""

    def __init__(self, client, request, marker):
        self.client, self.key, self.marker = client, request["key"], encoded(marker.encode())
        client.catch_up()
        stream = client.open("Watch", request)
        stream.initial_metadata()
        self.messages = client.readers.submit(collect, stream, self.is_marker)

    def is_marker(self, message):
        return any(message.get("event", {}).get(side, {}).get("data") == self.marker for side in ("prev", "current"))

    def finish(self):
        """Writes and deletes the marker, so that it passes every filter, and returns the messages up to it."""
        self.client.call("Transaction", {"if_then": [{"put": {"key": self.key, "value": self.marker}}, {"delete": {"key": self.key}}]})
        return self.messages.result(TIMEOUT_SECONDS)
