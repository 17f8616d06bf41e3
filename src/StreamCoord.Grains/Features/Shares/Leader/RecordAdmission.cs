using System.Globalization;
using System.Text;
using StreamCoord.Clocks;
using StreamCoord.Groups.Shares;
using StreamCoord.Records;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Reads from a record what decides its delivery: its key and the <see cref="QueueHeaders"/>. Pure.</summary>
internal static class RecordAdmission
{
    private const int TimeBytesMax = 64;

    private static readonly byte[] NotBefore = Encoding.UTF8.GetBytes(QueueHeaders.NotBefore);
    private static readonly byte[] OnlyGroup = Encoding.UTF8.GetBytes(QueueHeaders.OnlyGroup);

    public static void Admit(SharePartition core, string groupId, in RecordSlice record, ClockReading now)
    {
        if (
            record.HeaderCount > 0
            && record.Headers.FindLast(OnlyGroup) is { IsNull: false } only
            && !only.Span.SequenceEqual(Encoding.UTF8.GetBytes(groupId))
        )
        {
            core.Skip(core.End, record.Offset.Value + 1);
            return;
        }
        long timeMs = record.HeaderCount > 0 ? ParseTime(record.Headers.FindLast(NotBefore).Span) : 0;
        long dueMs = timeMs > now.NowMs ? now.SteadyMs + Math.Min(timeMs - now.NowMs, Acknowledgement.DelayMsMax) : 0;
        core.Admit(record.Offset.Value, core.Settings.OrdersByKey && record.Key is { } key ? Hash(key.Span) : 0, dueMs, now.SteadyMs);
    }

    // Stored, so it must never change. Keys that collide only wait for each other.
    private static long Hash(ReadOnlySpan<byte> key) => ((long)Murmur2.Hash(key) << 32) | Crc32C.Compute(key) | 1;

    // A header that is not a time delays nothing.
    private static long ParseTime(ReadOnlySpan<byte> text) =>
        text.Length is 0 or > TimeBytesMax ? 0
        : long.TryParse(text, CultureInfo.InvariantCulture, out long timeMs) ? timeMs
        : DateTimeOffset.TryParse(
            Encoding.UTF8.GetString(text),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time
        )
            ? time.ToUnixTimeMilliseconds()
        : 0;
}
