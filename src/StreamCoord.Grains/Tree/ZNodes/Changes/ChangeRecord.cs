using System.Globalization;
using System.Text;
using StreamCoord.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Changes;

/// <summary>
/// The record format of a change feed. The key is the path. The value is the znode's data when the record was written (at least as new as
/// the change), or null if the znode no longer exists. The headers describe the change. Pure.
/// </summary>
internal static class ChangeRecord
{
    /// <summary>The zxid of the change or snapshot, such as <c>0x100000a2f</c>.</summary>
    public const string ZxidHeader = "zxid";

    /// <summary>
    /// <c>Created</c>, <c>DataChanged</c> or <c>Deleted</c>; <c>Found</c> for snapshot records, including their tombstones.
    /// </summary>
    public const string TypeHeader = "type";

    /// <summary>The data version. Omitted if the znode no longer exists.</summary>
    public const string VersionHeader = "version";

    /// <summary>The zero-based index of the change in its transaction; for <c>Found</c>, the number of records that follow.</summary>
    public const string NumberHeader = "number";

    /// <summary>On a snapshot that stands in for changes which the tree's history no longer has: the zxid after which they began.</summary>
    public const string GapHeader = "missed_after";

    private const string Found = "Found";

    /// <summary>The headers of a change.</summary>
    public static RecordHeader[] Headers(WatchEvent change, int number, int? version) =>
        Headers(change.Zxid, change.Type.ToString(), number, version);

    /// <summary>The headers of a snapshot record.</summary>
    public static RecordHeader[] HeadersOfFound(Zxid asOf, int left, int? version, Zxid? missedAfter) =>
        [.. Headers(asOf, Found, left, version), .. missedAfter is { } after ? [Header(GapHeader, after.ToString())] : (RecordHeader[])[]];

    /// <summary>Returns the position after a record, or null if it is unknown because the snapshot is incomplete.</summary>
    public static ChangePosition? PositionBehind(in RecordView last)
    {
        (Zxid? zxid, int? number, bool isFound) = (null, null, false);
        foreach (RecordHeaderView header in last.Headers)
        {
            string text = Encoding.UTF8.GetString(header.Value.Span);
            switch (Encoding.UTF8.GetString(header.NameUtf8))
            {
                case ZxidHeader
                    when text.StartsWith("0x", StringComparison.Ordinal)
                        && long.TryParse(text.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long value):
                    zxid = new Zxid(value);
                    break;
                case NumberHeader when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int value):
                    number = value;
                    break;
                case TypeHeader:
                    isFound = text == Found;
                    break;
            }
        }
        return (zxid, number) switch
        {
            ({ } at, { } written) when !isFound => new ChangePosition(new Zxid(at.Value - 1), written + 1),
            ({ } at, 0) => new ChangePosition(at, 0),
            _ => null,
        };
    }

    private static RecordHeader[] Headers(Zxid zxid, string type, int number, int? version)
    {
        RecordHeader[] always =
        [
            Header(ZxidHeader, zxid.ToString()),
            Header(TypeHeader, type),
            Header(NumberHeader, number.ToString(CultureInfo.InvariantCulture)),
        ];
        return version is { } known ? [.. always, Header(VersionHeader, known.ToString(CultureInfo.InvariantCulture))] : always;
    }

    private static RecordHeader Header(string name, string value) => new(name, Encoding.UTF8.GetBytes(value));
}
