namespace StreamCoord.TestSupport.Histories;

/// <summary>In a fenced topic, no record of a former holder follows one of its successor.</summary>
internal static class TokenCheck
{
    /// <param name="records">The records of a partition, each with the fencing token of its writer.</param>
    public static IEnumerable<string> Run(IReadOnlyList<(string Value, Zxid Token)> records) =>
        from pair in records.Zip(records.Skip(1))
        where pair.Second.Token < pair.First.Token
        select $"'{pair.Second.Value}' with token {pair.Second.Token} follows '{pair.First.Value}' with token {pair.First.Token}.";
}
