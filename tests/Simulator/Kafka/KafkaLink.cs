using System.Buffers;
using System.Net;
using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Simulator.Networks;

namespace StreamCoord.Simulator.Kafka;

/// <summary>A client's connection to a silo's Kafka gateway. Requests are bytes, and several can be in flight.</summary>
internal sealed class KafkaLink
{
    private readonly World _world;
    private readonly ClientConnection _connection;
    private readonly Queue<TaskCompletionSource<byte[]?>> _pending = [];

    public KafkaLink(BrokerSilo silo)
    {
        (_world, Machine) = (silo.Cluster.World, silo.Machine);
        _connection = new ClientConnection(
            silo,
            silo.Get<KafkaConnectionHandler>(),
            frame => _pending.Dequeue().SetResult(frame),
            FailPending
        );
    }

    public Machine Machine { get; }

    public bool IsClosed => _connection.IsClosed;

    /// <summary>Returns null if the connection ends or the client gives up. The request may then still run.</summary>
    public async Task<TResponse?> AskAsync<TResponse>(IKafkaBody request, short version)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        var response = new TaskCompletionSource<byte[]?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pending.Enqueue(response);
        _connection.Send(Frame<TResponse>(request, version).Span);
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
        _connection.Close();
        FailPending();
    }

    private void FailPending()
    {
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
}
