namespace StreamCoord.TestSupport.Histories;

/// <summary>No two clients rely on a lock or a leadership at once, and each holder has a higher fencing token than the last.</summary>
internal static class LockCheck
{
    public static IEnumerable<string> Run(TreeFacts facts) =>
        from holds in facts
            .Sessions.SelectMany(session => session.Locks, (session, hold) => (Session: session, Hold: hold))
            .OrderBy(each => each.Hold.Period.FromMs)
            .GroupBy(each => each.Hold.Path)
        from pair in holds.Zip(holds.Skip(1))
        let earlier = pair.First.Hold
        let later = pair.Second.Hold
        where earlier.Period.UntilMs > later.Period.FromMs || earlier.Token > later.Token
        select FormattableString.Invariant(
            $"{pair.Second.Session} took {holds.Key} at {later.Period.FromMs / 1_000:F3} s with token {later.Token}, but "
        )
            + FormattableString.Invariant(
                $"{pair.First.Session} held it until {earlier.Period.UntilMs / 1_000:F3} s with token {earlier.Token}."
            );
}
