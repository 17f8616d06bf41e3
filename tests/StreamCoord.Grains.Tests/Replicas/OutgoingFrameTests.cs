using System.Buffers.Binary;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using StreamCoord.Grains.Replicas;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Replicas;

public sealed class OutgoingFrameTests
{
    [Fact]
    public void LargeBatches_AreSentFromTheirOwnMemory_InTheFormatOfEarlierReleases()
    {
        using ServiceProvider generated = new ServiceCollection().AddSerializer().BuildServiceProvider();
        using ServiceProvider pooled = PooledPushCodec.Register(new ServiceCollection().AddSerializer()).BuildServiceProvider();
        var random = new Random(TestSeed.Next());
        byte[][] batches = [new byte[100_000], [], new byte[300], new byte[20_000], []];
        Array.ForEach(batches, random.NextBytes);
        ReplicaPush[] pushes = Array.ConvertAll(batches, PushOf);
        using var output = new Gatherer();

        new FrameChannel(Stream.Null, output, () => { }, pooled.GetRequiredService<Serializer>()).Send(7, pushes);

        byte[] frame = [.. output.Pieces.SelectMany(piece => piece)];
        Assert.Equal(generated.GetRequiredService<Serializer>().SerializeToArray(pushes), frame[OutgoingFrame.HeadBytes..]);
        Assert.Equal(frame.Length - OutgoingFrame.HeadBytes, BinaryPrimitives.ReadInt32BigEndian(frame));
        Assert.Equal([batches[0], batches[3]], output.Arrays.Where(batches.Contains));
    }

    private static ReplicaPush PushOf(byte[] batches)
    {
        var push = new Push
        {
            Epoch = default,
            Number = batches.Length,
            SentAtMs = 0,
            From = default,
            EpochBefore = default,
        };
        return new ReplicaPush(default, 0, push, batches.Length == 0 ? RecordData.Empty : new RecordData(batches));
    }

    private sealed class Gatherer : MemoryStream, IGatheringStream
    {
        public List<byte[]> Pieces { get; } = [];

        public List<byte[]> Arrays { get; } = [];

        public ValueTask WriteAsync(List<ArraySegment<byte>> pieces)
        {
            Pieces.AddRange(pieces.Select(piece => piece.ToArray()));
            Arrays.AddRange(pieces.Select(piece => piece.Array!));
            return ValueTask.CompletedTask;
        }
    }
}
