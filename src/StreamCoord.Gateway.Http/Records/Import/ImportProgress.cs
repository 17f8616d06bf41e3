using System.Globalization;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Tracks which lines have been appended, so that a failed import can resume without duplicates. Partitions append independently, so there
/// can be gaps. The resume token <c>140</c> means that exactly the lines before 140 are done. <c>140/3,any:120-135,1:130-138</c> adds two
/// gaps: the lines from 120 to 135 without a partition, and those from 130 to 138 for partition 1 of 3. Pure. Used by one import.
/// </summary>
internal sealed class ImportProgress
{
    /// <summary>A longer token would not fit in an HTTP request line.</summary>
    private const int TextLengthMax = 6_000;

    private const string Any = "any";

    private readonly int _partitionCount;
    private readonly long _next = 1;
    private readonly IReadOnlyList<LineRange> _missing = [];
    private readonly List<LineRange> _unconfirmed = [];

    /// <summary>Starts at the first line.</summary>
    public ImportProgress(int partitionCount) => _partitionCount = partitionCount;

    private ImportProgress(int partitionCount, long next, IReadOnlyList<LineRange> missing)
        : this(partitionCount) => (_next, _missing) = (next, missing);

    /// <summary>The current 1-based line number. At the end, one past the last line.</summary>
    public long Line { get; private set; } = 1;

    /// <summary>Whether a batch was sent to its partition.</summary>
    public bool HasSent { get; private set; }

    /// <summary>
    /// Parses a token from <see cref="Describe"/>. Returns null if it is malformed or was written for a different partition count.
    /// </summary>
    public static ImportProgress? Parse(string text, int partitionCount)
    {
        string[] parts = text.Split(',');
        string[] head = parts[0].Split('/');
        if (
            !TryParse(head[0], out long next)
            || head.Length != (parts.Length == 1 ? 1 : 2)
            || (head.Length == 2 && (!TryParse(head[1], out long count) || count != partitionCount))
        )
        {
            return null;
        }
        LineRange?[] missing = [.. parts.Skip(1).Select(ParseRange)];
        return missing.Contains(null) ? null : new ImportProgress(partitionCount, next, missing!);
    }

    /// <summary>Advances to the next line.</summary>
    public void EndLine() => Line++;

    /// <summary>Sets the current line, for a format whose records may have several.</summary>
    public void MoveTo(long line) => Line = line;

    /// <summary>Whether the line being read is still to be appended.</summary>
    /// <param name="partition">The record's partition, or null for any.</param>
    public bool IsMissing(int? partition) => Line >= _next || IsInMissingRange(partition);

    /// <summary>Marks lines as in flight.</summary>
    public void Send(LineRange lines)
    {
        HasSent = true;
        _unconfirmed.Add(lines);
    }

    /// <summary>Marks lines as durable.</summary>
    public void Confirm(LineRange lines) => _unconfirmed.Remove(lines);

    /// <summary>Returns the resume token for <see cref="Parse"/>, or null if it would be too long for a request.</summary>
    /// <param name="unsent">Lines that were read and not sent.</param>
    public string? Describe(IEnumerable<LineRange> unsent)
    {
        long next = Math.Max(Line, _next);
        var missing = new List<LineRange>();
        IEnumerable<LineRange> unread = _missing
            .Where(range => range.Last >= Line)
            .Select(range => range with { First = Math.Max(range.First, Line) });
        foreach (LineRange range in _unconfirmed.Concat(unsent).Concat(unread).OrderByDescending(range => range.Last))
        {
            if (range.HasAllLines && range.Last == next - 1)
            {
                next = range.First;
            }
            else
            {
                missing.Add(range);
            }
        }
        string text =
            string.Create(CultureInfo.InvariantCulture, $"{next}{(missing.Count > 0 ? $"/{_partitionCount}" : "")}")
            + string.Concat(
                missing.Select(range =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $",{range.Partition?.ToString(CultureInfo.InvariantCulture) ?? Any}:{range.First}-{range.Last}"
                    )
                )
            );
        return text.Length <= TextLengthMax ? text : null;
    }

    private bool IsInMissingRange(int? partition) =>
        _missing.Any(range => range.Partition == partition && range.First <= Line && Line <= range.Last);

    private static LineRange? ParseRange(string text)
    {
        if (
            text.Split(':') is not [var name, var lines]
            || lines.Split('-') is not [var from, var to]
            || !TryParse(from, out long first)
            || !TryParse(to, out long last)
        )
        {
            return null;
        }
        return name == Any ? new LineRange(null, first, last)
            : int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int partition) ? new LineRange(partition, first, last)
            : null;
    }

    private static bool TryParse(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number > 0;
}
