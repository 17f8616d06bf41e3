namespace StreamCoord.TestSupport.Histories;

/// <summary>Checks ZooKeeper's guarantees against what clients saw, and nothing else. Pure.</summary>
internal static class ZooKeeperChecks
{
    /// <summary>
    /// Describes each violation. The history must have every write to its znodes, and must end with a session that syncs and reads them
    /// all. Otherwise a lost write is not noticed, and one without a reply counts as not executed.
    /// </summary>
    public static IEnumerable<string> FindViolations(IReadOnlyList<SessionHistory> sessions)
    {
        var facts = new TreeFacts(sessions);
        Func<TreeFacts, IEnumerable<string>>[] checks = [OrderCheck.Run, DataCheck.Run, LockCheck.Run, LifetimeCheck.Run, WatchCheck.Run];
        return checks.SelectMany(check => check(facts), (check, violation) => $"{check.Method.DeclaringType!.Name}: {violation}");
    }
}
