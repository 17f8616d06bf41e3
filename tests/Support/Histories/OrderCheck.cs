namespace StreamCoord.TestSupport.Histories;

/// <summary>Writes take effect in the order of their session and of time, and no session's view goes back.</summary>
internal static class OrderCheck
{
    public static IEnumerable<string> Run(TreeFacts facts) =>
        [.. facts.Sessions.SelectMany(session => FindDisorder(facts, session)), .. FindGaps(facts), .. FindTimeTravel(facts)];

    private static IEnumerable<string> FindDisorder(TreeFacts facts, SessionHistory session)
    {
        foreach (
            (Reply earlier, Reply later) in session.Replies.Zip(session.Replies.Skip(1)).Where(each => each.Second.Zxid < each.First.Zxid)
        )
        {
            yield return $"A session's view went back: {earlier}, and then {later}.";
        }
        // This includes a write whose connection was lost. A client that has looked for its effect must not be surprised by it later.
        (Call? newest, Zxid newestZxid) = (null, Zxid.Zero);
        foreach (Call call in session.Calls)
        {
            Zxid? written = facts.FindZxid(call);
            if (written <= newestZxid || call.Reply?.Zxid < newestZxid)
            {
                yield return $"{newest} took effect at zxid {newestZxid}, after the session's later {call}.";
            }
            (newest, newestZxid) = written is { } zxid ? (call, zxid) : (newest, newestZxid);
        }
    }

    // Only a znode that nothing deletes or overwrites shows that its write was not executed.
    private static IEnumerable<string> FindGaps(TreeFacts facts)
    {
        HashSet<string> changedParents =
        [
            .. facts
                .Calls.SelectMany(call => call.Steps)
                .Where(step => step.Kind is StepKind.Delete or StepKind.SetData)
                .Select(step => TreeFacts.ParentOf(step.Path)),
        ];
        foreach (IGrouping<(SessionHistory, int), Call> connection in facts.Calls.GroupBy(call => (call.Session, call.Connection)))
        {
            Call? skipped = null;
            foreach (Call call in connection)
            {
                if (skipped is not null && facts.FindZxid(call) is { } zxid)
                {
                    yield return $"{skipped} was skipped, but the connection's later {call} took effect at zxid {zxid}.";
                }
                if (
                    call is { Reply: null, Steps: [{ Kind: StepKind.Create, IsSequential: true, IsEphemeral: false } create] }
                    && !changedParents.Contains(TreeFacts.ParentOf(create.Path))
                    && facts.FindRead(create) is null
                )
                {
                    skipped ??= call;
                }
            }
        }
    }

    private static IEnumerable<string> FindTimeTravel(TreeFacts facts)
    {
        Queue<Reply> replies = new(facts.Sessions.SelectMany(session => session.Replies).OrderBy(reply => reply.AtMs));
        Reply? newest = null;
        foreach (Call call in facts.Calls.Where(call => call.IsLinearizable).OrderBy(call => call.StartMs))
        {
            while (replies.TryPeek(out Reply? reply) && reply.AtMs < call.StartMs)
            {
                newest = newest is null || reply.Zxid > newest.Zxid ? reply : newest;
                replies.Dequeue();
            }
            if (facts.FindZxid(call) <= newest?.Zxid || call.Reply?.Zxid < newest?.Zxid)
            {
                yield return $"{call} is ordered before a call that had ended when it began: {newest}.";
            }
        }
    }
}
