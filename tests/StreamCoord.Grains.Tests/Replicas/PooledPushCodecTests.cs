using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>Compares the codec with the generated one, which silos of earlier releases use.</summary>
public sealed class PooledPushCodecTests : IDisposable
{
    private static readonly Push Heartbeat = new()
    {
        Epoch = new LeaderEpoch(3),
        Number = 7,
        SentAtMs = 11,
        From = new Offset(13),
        EpochBefore = new LeaderEpoch(2),
    };

    // Orleans writes a repeated object as a reference, which is numbered by all the fields before it.
    private static readonly ReplicaPush[] Pushes =
    [
        To(0, Heartbeat with { Number = 1 }, new RecordData(Enumerable.Range(0, 200_000).Select(i => (byte)i).ToArray())),
        To(1, Heartbeat, RecordData.Empty),
        To(2, Heartbeat with { Number = 2 }, new RecordData(new byte[] { 1, 2, 3 })),
        To(3, Heartbeat, RecordData.Empty),
    ];

    private readonly ServiceProvider _generated = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private readonly ServiceProvider _pooled = PooledPushCodec.Register(new ServiceCollection().AddSerializer()).BuildServiceProvider();

    private byte[] Message => _generated.GetRequiredService<Serializer>().SerializeToArray(Pushes);

    private Serializer Pooled => _pooled.GetRequiredService<Serializer>();

    public void Dispose()
    {
        _generated.Dispose();
        _pooled.Dispose();
    }

    [Fact]
    public void Write_ProducesTheSameBytes() => Assert.Equal(Message, Pooled.SerializeToArray(Pushes));

    [Fact]
    public void Read_RestoresEveryField()
    {
        ReplicaPush[] read = Pooled.Deserialize<ReplicaPush[]>(Message)!;

        Assert.Equal(Pushes.Select(Describe), read.Select(Describe));
    }

    [Fact]
    public void Read_ReusesTheMemoryOfDisposedPushes()
    {
        byte[] message = Message;

        Allocations.AssertAtMost(10_000, () => Pooled.Deserialize<ReplicaPush[]>(message)![0].Data.Dispose());
    }

    [Fact]
    public void Read_RefusesALengthBeyondTheMessage() =>
        Assert.Throws<InvalidDataException>(() => Pooled.Deserialize<ReplicaPush[]>(Message[..1_000]));

    private static ReplicaPush To(int partition, Push push, RecordData data) => new(new TopicId(Guid.NewGuid()), partition, push, data);

    private static (TopicId, int, long, string) Describe(ReplicaPush push) =>
        (push.TopicId, push.Partition, push.Push.Number, Convert.ToBase64String(push.Data.Bytes.Span));
}
