using System.Text.Json;
using StreamCoord.Coordination.Copies;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>How far mirrored znodes have followed their source. Stored as JSON in the mirror's znode, with each change.</summary>
/// <param name="Offset">The first offset of the latest batch of the source's log that was processed.</param>
/// <param name="Zxid">That batch's zxid.</param>
/// <param name="HighestZxid">The highest zxid that was seen. A source that is itself a mirror has some above its own.</param>
/// <param name="IsExact">Whether the znodes are as the source had them at <paramref name="Zxid"/>. False during a full copy.</param>
/// <param name="SavedAt">Where the znodes that the mirror replaced were saved, if anywhere.</param>
internal sealed record TreePosition(long Offset = 0, long Zxid = 0, long HighestZxid = 0, bool IsExact = false, string? SavedAt = null)
{
    /// <summary>Whether the source has lost transactions that are here. Nothing more is copied until a reset.</summary>
    public bool HasDiverged { get; init; }

    /// <summary>How often the mirror has started over.</summary>
    public int Resets { get; init; }

    public static TreePosition Parse(ReadOnlyMemory<byte>? data) =>
        data is { } json ? JsonSerializer.Deserialize<TreePosition>(json.Span)! : new();

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this);

    public TreePosition After(SourceTransaction transaction, IEnumerable<CopiedChange> changes)
    {
        long zxid = transaction.Zxid!.Value.Value;
        return this with
        {
            Offset = transaction.Offset.Value,
            Zxid = zxid,
            HighestZxid = changes.Select(HighestOf).Append(zxid).Append(HighestZxid).Max(),
        };
    }

    private static long HighestOf(CopiedChange change) =>
        change switch
        {
            WholeZNode znode => Math.Max(znode.Mzxid.Value, znode.Pzxid.Value),
            CopiedCounters counters => counters.Pzxid.Value,
            _ => 0,
        };
}
