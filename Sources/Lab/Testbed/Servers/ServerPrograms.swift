// Servers as programs in Python, for what no package of Debian does.

/// Their texts, for `python3 -c`.
package enum ServerPrograms {
  /// A gRPC server with the health service. Arguments: where to listen; `plain`, `tls`, `bare` (without a health
  /// service), `broken` or `padded`; and a directory with certificates for TLS, or for its socket, or `-`. Says `ready`,
  /// then takes `set SERVICE STATUS` and `stop` until its input ends.
  package static let grpc = """
    import sys, grpc
    from concurrent.futures import ThreadPoolExecutor
    from grpc_health.v1 import health, health_pb2, health_pb2_grpc
    address, kind, directory = sys.argv[1:4]
    # As many threads as calls that may hang at the same time.
    server = grpc.server(ThreadPoolExecutor(4), options=[("grpc.so_reuseport", 0)])
    health_service = health.HealthServicer()
    class Broken(health_pb2_grpc.HealthServicer):
        def Check(self, request, context):
            context.abort(grpc.StatusCode.UNAVAILABLE, "out of order")
    # Adds an unknown field of 127 bytes to each answer, and answers NOT_SERVING once a second connection has asked.
    class Padded(health_pb2_grpc.HealthServicer):
        peers = set()
        def Check(self, request, context):
            self.peers.add(context.peer())
            status = 1 if len(self.peers) == 1 else 2
            return health_pb2.HealthCheckResponse.FromString(bytes([8, status, 18, 127]) + bytes(127))
    servicer = {"broken": Broken(), "padded": Padded()}.get(kind, health_service)
    if kind != "bare": health_pb2_grpc.add_HealthServicer_to_server(servicer, server)
    if kind == "tls":
        read = lambda name: open(directory + "/" + name, "rb").read()
        server.add_secure_port(address, grpc.ssl_server_credentials([(read("good.key"), read("good.pem"))]))
    else: server.add_insecure_port(address)
    if kind == "plain" and directory != "-": server.add_insecure_port("unix:" + directory + "/grpc")
    server.start()
    print("ready", flush=True)
    for line in sys.stdin:
        word, *rest = line.split()
        if word == "stop": server.stop(5).wait(); break
        service, status = rest[0] if len(rest) > 1 else "", rest[-1]
        health_service.set(service, health_pb2.HealthCheckResponse.ServingStatus.Value(status))
        print("set", flush=True)
    """
}
