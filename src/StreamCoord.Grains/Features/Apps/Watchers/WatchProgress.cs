namespace StreamCoord.Grains.Apps;

/// <summary>
/// Where the next silo resumes the watches. Almost all of them are at the same place, so one small znode has them all. Immutable.
/// </summary>
/// <param name="Zxid">Every watch that is not listed has had all events up to this transaction, or began later.</param>
/// <param name="Behind">The others, by name, each with its own last transaction.</param>
internal sealed record WatchProgress(long Zxid, IReadOnlyDictionary<string, long> Behind)
{
    public const string Path = "/streamcoord/watch-progress";

    private const int BehindMax = 1_000;

    public static WatchProgress None { get; } = new(0, new Dictionary<string, long>());

    /// <param name="listed">A transaction at which <paramref name="positions"/> lacked no watch.</param>
    /// <param name="positions">The last transaction whose events each watch has had.</param>
    public static WatchProgress Of(long listed, IEnumerable<KeyValuePair<string, long>> positions)
    {
        KeyValuePair<string, long>[] behind = [.. positions.Where(each => each.Value < listed).OrderBy(each => each.Value)];
        long common = behind.Length > BehindMax ? behind[BehindMax].Value : listed;
        return new(common, behind.Where(each => each.Value < common).ToDictionary());
    }

    /// <summary>Returns the transaction after which a watch continues.</summary>
    public long ResumeOf(string name, long created) => Math.Max(created, Behind.GetValueOrDefault(name, Zxid));

    /// <summary>Returns true if this is worth storing. Storing is itself a transaction, which must not call for the next.</summary>
    public bool IsNewerThan(WatchProgress stored) =>
        Zxid > stored.Zxid + 1 || Behind.Count != stored.Behind.Count || Behind.Except(stored.Behind).Any();
}
