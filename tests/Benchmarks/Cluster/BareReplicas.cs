using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>
/// The least that three replicas must do, as a limit for the real ones. A leader takes the produce requests that have arrived and sends
/// them to two followers. All three append them to a file and flush it. Nothing is parsed or checked. Each replica is one blocking thread.
/// </summary>
internal static class BareReplicas
{
    private const int GroupBytesMax = 4 * 1024 * 1024;

    public static ServerProcess Start(int replicaCount)
    {
        var server = new ServerProcess(
            $"exec dotnet '{typeof(BareReplicas).Assembly.Location}' bare-replicas {{port}} '{{data}}' {replicaCount}",
            "Kafka"
        );
        server.Start(endpoint => new KafkaLink(endpoint).Dispose());
        return server;
    }

    /// <summary>Serves one connection at a time, until the process is killed.</summary>
    public static void Run(int port, string directory, int replicaCount)
    {
        NetworkStream[] followers = [.. Enumerable.Range(1, replicaCount - 1).Select(_ => StartFollower(directory))];
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        while (true)
        {
            Serve(listener.AcceptSocket(), directory, followers, BuildResponse());
        }
    }

    private static NetworkStream StartFollower(string directory)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(listener.LocalEndpoint);
        Socket accepted = listener.AcceptSocket();
        new Thread(() => Serve(accepted, directory, [], response: [0])) { IsBackground = true }.Start();
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static void Serve(Socket socket, string directory, NetworkStream[] followers, byte[] response)
    {
        socket.NoDelay = true;
        using var sender = new NetworkStream(socket, ownsSocket: true);
        using SafeFileHandle file = File.OpenHandle(
            Path.Combine(directory, Path.GetRandomFileName()),
            FileMode.CreateNew,
            FileAccess.Write
        );
        byte[] group = ArrayPool<byte>.Shared.Rent(2 * GroupBytesMax);
        byte[] responses = [.. Enumerable.Repeat(response, 16).SelectMany(bytes => bytes)];
        for (long position = 0; ReadGroup(sender, group) is (> 0 and int count, int sizeBytes); position += sizeBytes)
        {
            Array.ForEach(followers, follower => follower.Write(group, 0, sizeBytes));
            RandomAccess.Write(file, group.AsSpan(0, sizeBytes), position);
            BareDisk.Flush(file);
            Array.ForEach(followers, follower => follower.ReadExactly(group, 0, 1));
            sender.Write(responses, 0, count * response.Length);
        }
        ArrayPool<byte>.Shared.Return(group);
    }

    // Wraps the frames that have arrived in one frame. The count is 0 if the connection has closed.
    private static (int Count, int SizeBytes) ReadGroup(NetworkStream sender, Span<byte> group)
    {
        (int count, int end) = (0, sizeof(int));
        while (
            (count == 0 || (end < GroupBytesMax && sender.DataAvailable))
            && sender.ReadAtLeast(group[..sizeof(int)], sizeof(int), throwOnEndOfStream: false) > 0
        )
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(group);
            sender.ReadExactly(group.Slice(end, length));
            (count, end) = (count + 1, end + length);
        }
        BinaryPrimitives.WriteInt32BigEndian(group, end - sizeof(int));
        return (count, end);
    }

    private static byte[] BuildResponse()
    {
        using var writer = new KafkaWriter();
        writer.WriteInt32(0); // The size, which is set below.
        writer.WriteInt32(0); // The correlation id.
        new ProduceResponse { Responses = [new() { Name = "bare", PartitionResponses = [new()] }] }.Write(writer, ProduceFrame.Version);
        var frame = new ArrayBufferWriter<byte>();
        writer.CopyTo(frame);
        byte[] bytes = frame.WrittenSpan.ToArray();
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - sizeof(int));
        return bytes;
    }
}
