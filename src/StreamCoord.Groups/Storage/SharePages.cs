using StreamCoord.Clocks;
using StreamCoord.Groups.Shares;

namespace StreamCoord.Groups.Storage;

/// <summary>The stored form of a page of unfinished records (ADR 0037). Stateless.</summary>
internal static class SharePages
{
    private const uint HasTime = 1;
    private const uint HasKey = 2;
    private const uint HasReason = 4;
    private const int FlagBits = 3;

    public static byte[] Write(List<ShareEntry> entries, ClockReading now)
    {
        FlexibleBytesWriter writer = ShareRecords.BeginValue();
        writer.Count(entries.Count);
        int index = 0;
        foreach (ShareEntry entry in entries)
        {
            // A lock ends with its leader. That is not the record's fault, so the delivery does not count.
            uint deliveries = entry.Deliveries - (entry.State == ShareState.Held ? 1u : 0);
            bool hasTime = entry.State is ShareState.Waiting or ShareState.Withheld && entry.DueMs > now.SteadyMs;
            bool hasReason = entry.State == ShareState.Archiving;
            writer.Varint((uint)(entry.Index - index));
            writer.Varint((deliveries << FlagBits) | (hasTime ? HasTime : 0) | (entry.Key != 0 ? HasKey : 0) | (hasReason ? HasReason : 0));
            if (hasTime)
            {
                writer.Int64(now.ToWallMs(entry.DueMs));
            }
            if (entry.Key != 0)
            {
                writer.Int64(entry.Key);
            }
            if (hasReason)
            {
                writer.String(entry.Note);
            }
            index = entry.Index;
        }
        return writer.ToArray();
    }

    public static ShareEntry[] Read(ReadOnlySpan<byte> page, ClockReading now)
    {
        FlexibleSpanReader reader = ShareRecords.OpenValue(page);
        var entries = new ShareEntry[reader.Count()];
        short index = 0;
        foreach (ref ShareEntry entry in entries.AsSpan())
        {
            index += (short)reader.Varint();
            uint bits = reader.Varint();
            entry = new(
                (bits & HasTime) == 0 ? 0 : now.SteadyMs + (reader.Int64() - now.NowMs),
                (bits & HasKey) == 0 ? 0 : reader.Int64(),
                (bits & HasReason) == 0 ? null : reader.String(),
                (bits & HasReason) == 0 ? ShareState.Available : ShareState.Archiving,
                (byte)(bits >> FlagBits),
                index
            );
        }
        return entries;
    }
}
