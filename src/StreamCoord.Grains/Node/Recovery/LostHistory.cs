using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Recovery;

/// <summary>
/// How counters continue after history was given up (ADR 0064). Whatever gives it up moves the leader epoch past one of the
/// <see cref="UncleanEpochs"/>. Every other counter follows from that epoch, so there is no second step that a crash could skip. Pure.
/// </summary>
internal static class LostHistory
{
    /// <summary>The rest of each step is left to ordinary elections, which must not reach the next unclean epoch.</summary>
    private const int SecondsPerStep = UncleanEpochs.Step * 4 / 5;

    /// <summary>A later time is ignored, so that a wrong clock leaves half of all epochs.</summary>
    private const long ClockSecondsMax = 10_000L * SecondsPerStep;

    private const long AgeSecondsMax = 5 * 365 * 86_400;
    private const int LostEpochsMax = 10_000;
    private const int LostSequenceNumbersMax = 1_000_000;

    /// <summary>Keeps every id below 2^53, which JSON's numbers can hold.</summary>
    private const long ProducerIdsPerEpoch = 1_000_000;

    // Where the clock has not chosen the epoch, a cluster takes the producer ids of one of these epochs of its step.
    private const uint FirstProducerRangeMin = 1_000;
    private const uint FirstProducerRanges = 90_000;

    /// <summary>Other registries start at ids such as 100,001, and an import keeps them.</summary>
    private const long ImportedSchemaIdMax = 10_000_000;

    private static readonly DateTimeOffset ClockOrigin = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// Returns the epoch that continues a copy of another cluster. It rises every second, because only the clock can tell that the same
    /// copy may have been continued before.
    /// </summary>
    public static LeaderEpoch EpochAfter(LeaderEpoch copied, DateTimeOffset copiedAt, DateTimeOffset now)
    {
        long nextStep = (((long)copied.Value + LostEpochsMax) / UncleanEpochs.Step) + 1;
        long byAge = (nextStep * SecondsPerStep) + Math.Clamp((long)(now - copiedAt).TotalSeconds, 0, AgeSecondsMax);
        long byClock = (long)(now - ClockOrigin).TotalSeconds;
        (long steps, long rest) = Math.DivRem(byClock > ClockSecondsMax ? byAge : Math.Max(byAge, byClock), SecondsPerStep);
        return new LeaderEpoch(checked((int)((steps * UncleanEpochs.Step) + UncleanEpochs.ElectedMax + rest)));
    }

    /// <summary>
    /// The lowest producer id that a cluster may issue in an epoch of its tree. Each cluster begins at a number of its own, far above
    /// Kafka's, because a producer keeps its id when it moves to a mirror's target.
    /// </summary>
    public static long ProducerIdMin(string clusterId, LeaderEpoch tree)
    {
        (long steps, long rest) = Math.DivRem(tree.Value, UncleanEpochs.Step);
        if (steps == 0 || rest < UncleanEpochs.ElectedMax)
        {
            uint hash = BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(clusterId)));
            rest = FirstProducerRangeMin + (hash % FirstProducerRanges);
        }
        return ProducerIdsPerEpoch * ((steps * UncleanEpochs.Step) + rest);
    }

    /// <summary>The highest schema id that counts as taken in an epoch of the tree.</summary>
    public static int TakenSchemaIdMax(LeaderEpoch tree) =>
        tree.Value < UncleanEpochs.Step ? 0 : int.CreateSaturating(tree.Value + ImportedSchemaIdMax);

    /// <summary>How many sequence numbers a znode skips when the tree gives up the epochs between these two.</summary>
    public static long SkippedSequenceNumbers(LeaderEpoch kept, LeaderEpoch next) => (long)next.Value - kept.Value + LostSequenceNumbersMax;
}
