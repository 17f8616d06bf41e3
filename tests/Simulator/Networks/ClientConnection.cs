using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace StreamCoord.Simulator.Networks;

/// <summary>A client's connection to one of a silo's gateways. The responses are frames that begin with their size.</summary>
#pragma warning disable CA1001 // A wire holds only memory.
internal sealed class ClientConnection
#pragma warning restore CA1001
{
    private readonly Wire _requests;
    private readonly Wire _responses;
    private readonly Action<byte[]> _received;
    private readonly Action _closed;

    /// <param name="silo">The silo.</param>
    /// <param name="gateway">Serves the connection in the silo.</param>
    /// <param name="received">Takes each frame, without its size.</param>
    /// <param name="closed">Runs once, whichever side closes the connection.</param>
    public ClientConnection(BrokerSilo silo, ConnectionHandler gateway, Action<byte[]> received, Action closed)
    {
        (Cluster cluster, World world, _received, _closed) = (silo.Cluster, silo.Cluster.World, received, closed);
        _requests = new Wire(cluster.Network, cluster.Outside, silo.Process) { Reset = Close };
        _responses = new Wire(cluster.Network, silo.Process, cluster.Outside) { Reset = Close };
        silo.Process.Ended += () => world.After(1, Close);
        silo.Process.Run(() => world.Spawn(() => ServeAsync(gateway)));
        world.Spawn(ReadAsync);
    }

    public bool IsClosed { get; private set; }

    public void Send(ReadOnlySpan<byte> bytes) => _requests.Send(bytes.ToArray());

    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            _requests.SendEnd();
            _responses.End();
            _closed();
        }
    }

    private async Task ServeAsync(ConnectionHandler gateway)
    {
        await using var connection = new Context
        {
            Transport = new Transport(PipeReader.Create(_requests.Received), PipeWriter.Create(_responses)),
            RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 0),
        };
        await gateway.OnConnectedAsync(connection);
        _responses.SendEnd();
    }

    private async Task ReadAsync()
    {
        byte[] size = new byte[sizeof(int)];
        while (await TryFillAsync(size) && new byte[BinaryPrimitives.ReadInt32BigEndian(size)] is var frame && await TryFillAsync(frame))
        {
            _received(frame);
        }
        Close();
    }

    private async Task<bool> TryFillAsync(byte[] buffer) =>
        await _responses.Received.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false) == buffer.Length && !IsClosed;

    private sealed class Context() : DefaultConnectionContext("")
    {
        // The base class would cancel a token after its disposal. The connection ends when the gateway returns.
        public override void Abort(ConnectionAbortedException abortReason) { }
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
