namespace StreamCoord.TestSupport.Histories;

internal enum Outcome
{
    Unknown,
    Done,
    Refused,
}

/// <summary>Records, and perhaps znodes, that a client has written as one. No value occurs twice in a history.</summary>
internal sealed class Write(params IReadOnlyList<string> values)
{
    public IReadOnlyList<string> Values => values;

    /// <summary>What the client was told.</summary>
    public Outcome Outcome { get; set; }
}

/// <summary>A write is stored once and whole, or not at all, as its client was told.</summary>
internal static class WriteCheck
{
    /// <param name="writes">All writes.</param>
    /// <param name="stored">All values that a reader finds after the writers have ended.</param>
    public static IEnumerable<string> Run(IReadOnlyList<Write> writes, IReadOnlyList<string> stored)
    {
        Dictionary<string, int> counts = stored.CountBy(value => value).ToDictionary();
        return
        [
            .. counts.Where(each => each.Value > 1).Select(each => $"'{each.Key}' is stored {each.Value} times."),
            .. stored.Except(writes.SelectMany(write => write.Values)).Select(value => $"'{value}' is stored, but no client wrote it."),
            .. from write in writes
            let found = write.Values.Where(counts.ContainsKey).ToArray()
            where found is [] ? write.Outcome == Outcome.Done : write.Outcome == Outcome.Refused || found.Length < write.Values.Count
            select $"The write of [{string.Join(' ', write.Values)}] was {write.Outcome}, but readers find [{string.Join(' ', found)}].",
        ];
    }
}
