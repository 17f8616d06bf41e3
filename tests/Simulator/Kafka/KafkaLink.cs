using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Simulator.Networks;

namespace StreamCoord.Simulator.Kafka;

/// <summary>A client's connection to a silo's Kafka gateway. Requests are bytes, and several can be in flight.</summary>
#pragma warning disable CA1001 // A wire holds only memory.
internal sealed class KafkaLink
#pragma warning restore CA1001
{
    private readonly World _world;
    private readonly Wire _requests;
    private readonly Wire _responses;
    private readonly Queue<TaskCompletionSource<byte[]?>> _pending = [];

    public KafkaLink(BrokerSilo silo)
    {
        Cluster cluster = silo.Cluster;
        _world = cluster.World;
        _requests = new Wire(cluster.Network, cluster.Outside, silo.Process) { Reset = Close };
        _responses = new Wire(cluster.Network, silo.Process, cluster.Outside) { Reset = Close };
        silo.Process.Ended += () => _world.After(1, Close);
        silo.Process.Run(() => _world.Spawn(() => ServeAsync(silo)));
        _world.Spawn(ReadAsync);
    }

    public bool IsClosed { get; private set; }

    /// <summary>Returns null if the connection ends or the client gives up. The request may then still run.</summary>
    public async Task<TResponse?> AskAsync<TResponse>(IKafkaBody request, short version)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var response = new TaskCompletionSource<byte[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pending.Enqueue(response);
        await _requests.WriteAsync(Frame<TResponse>(request, version));
        _world.After(_world.Between(2_000, 12_000), () => (response.Task.IsCompleted ? null : (Action)Close)?.Invoke());
        if (await response.Task is not { } frame)
        {
            return null;
        }
        var reader = new KafkaReader(frame.AsMemory(sizeof(int)));
        if (TResponse.IsFlexible(version))
        {
            reader.SkipTags();
        }
        return TResponse.Read(ref reader, version);
    }

    public void Close()
    {
        IsClosed = true;
        _requests.SendEnd();
        _responses.End();
        while (_pending.TryDequeue(out TaskCompletionSource<byte[]?>? response))
        {
            response.SetResult(null);
        }
    }

    private static ReadOnlyMemory<byte> Frame<TResponse>(IKafkaBody request, short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        using var writer = new KafkaWriter();
        writer.WriteInt16(TResponse.ApiKey);
        writer.WriteInt16(version);
        writer.WriteInt32(0);
        writer.WriteString("simulated", flexible: false);
        if (TResponse.IsFlexible(version))
        {
            writer.WriteUnsignedVarint(0);
        }
        request.Write(writer, version);
        var frame = new ArrayBufferWriter<byte>();
        frame.Write(BitConverter.GetBytes(IPAddress.HostToNetworkOrder((int)writer.Length)));
        writer.CopyTo(frame);
        return frame.WrittenMemory;
    }

    private async Task ServeAsync(BrokerSilo silo)
    {
        await using var connection = new DefaultConnectionContext("")
        {
            Transport = new Transport(PipeReader.Create(_requests.Received), PipeWriter.Create(_responses)),
            RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 0),
        };
        await silo.Get<KafkaConnectionHandler>().OnConnectedAsync(connection);
        _responses.SendEnd();
    }

    private async Task ReadAsync()
    {
        byte[] size = new byte[sizeof(int)];
        while (await TryFillAsync(size) && new byte[BinaryPrimitives.ReadInt32BigEndian(size)] is var frame && await TryFillAsync(frame))
        {
            _pending.Dequeue().SetResult(frame);
        }
        Close();
    }

    private async Task<bool> TryFillAsync(byte[] buffer) =>
        await _responses.Received.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false) == buffer.Length && !IsClosed;

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
