using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using StreamCoord.Figures;

namespace StreamCoord.Grains.Figures;

/// <summary>
/// The figures of the cluster, a topic, a group or a gauge in one step. The level and timestamp hold until its next sample.
/// </summary>
/// <param name="Key">A hash of the subject, so that samples are short and contain no names.</param>
/// <param name="Level">The size in bytes, or a group's lag in records.</param>
/// <param name="OldestMs">The timestamp of a group's oldest unread record, or 0. Unlike its age, it is constant on an idle silo.</param>
/// <param name="RecordsIn">Records written in the step.</param>
/// <param name="BytesIn">Bytes written in the step.</param>
/// <param name="BytesOut">Bytes read in the step.</param>
internal readonly record struct Sample(long Key, long Level, long OldestMs = 0, long RecordsIn = 0, long BytesIn = 0, long BytesOut = 0)
{
    public const long ClusterKey = 0;

    public bool IsOfTopic => Key > 0;

    public bool IsOfGroup => Key < 0;

    /// <summary>What the next step is if it has no sample.</summary>
    public Sample Idle => new(Key, Level, OldestMs);

    public static long KeyOf(TopicId topic) => Hash(topic.ToString()) & long.MaxValue;

    public static Sample OfGroup(string group, IReadOnlyList<CommittedLag> lags) =>
        new(Hash(group) | long.MinValue, lags.Sum(lag => lag.Records), lags.Min(lag => lag.OldestMs) ?? 0);

    /// <summary>Its three rates are the completions, retries and failures since the previous figures, if there are any.</summary>
    public static Sample OfQueue(string group, QueueLevels now, QueueLevels? before) =>
        OfGroup(group, now.Starts) with
        {
            Level = now.Depth ?? 0,
            RecordsIn = Math.Max(0, now.Completed - (before ?? now).Completed),
            BytesIn = Math.Max(0, now.Retries - (before ?? now).Retries),
            BytesOut = Math.Max(0, now.Failures - (before ?? now).Failures),
        };

    /// <summary>
    /// Stores the level plus one, so that a gauge without a sample is unknown. Its key is like a group's: the sampler of an older silo
    /// then clears it, instead of adding it to the cluster's size.
    /// </summary>
    public static Sample OfGauge(string name, long? level, Throughput rates) =>
        OfLogs(Hash($"\0{name}") | long.MinValue, level + 1 ?? 0, rates);

    public static Sample OfLogs(long key, long sizeBytes, Throughput rates)
    {
        return new Sample(key, sizeBytes, 0, InStep(rates.RecordsIn), InStep(rates.BytesIn), InStep(rates.BytesOut));

        static long InStep(double perSecond) => (long)Math.Round(perSecond * SampleFrame.FineStepMs / 1_000);
    }

    /// <summary>Combines this sample with a later one.</summary>
    public Sample Then(Sample later) =>
        later with
        {
            RecordsIn = RecordsIn + later.RecordsIn,
            BytesIn = BytesIn + later.BytesIn,
            BytesOut = BytesOut + later.BytesOut,
        };

    private static long Hash(string name) => BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
