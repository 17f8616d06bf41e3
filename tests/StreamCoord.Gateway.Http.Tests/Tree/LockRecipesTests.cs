using StreamCoord.Gateway.Http.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.Tests.Tree;

public sealed class LockRecipesTests
{
    // Spaces separate sessions, which are numbered from 0. Commas separate the znodes of a session.
    [Theory]
    [InlineData("/l/_c_a-lock-0000000002 /l/_c_b-lock-0000000001", "/l lock 1|0")]
    [InlineData("/l/_c_a-latch-0000000001", "/l election 0|")]
    [InlineData("/l/a__rlock__0000000001 /l/b__rlock__0000000002 /l/c__lock__0000000003", "/l read-write lock 01|2")]
    [InlineData("/l/a__WRIT__0000000001 /l/b__READ__0000000002", "/l read-write lock 0|1")]
    [InlineData("/s/0123456789abcdef0123456789abcdef /s-__lock__/a__lock__0000000001", "/s semaphore 0|1")]
    [InlineData("/c/leases/a-lease-0000000001 /c/leases/b-lease-0000000002,/c/locks/b-lock-0000000002", "/c semaphore 0|1")]
    [InlineData("/x/block-0000000001 /y/0123456789abcdef0123456789abcdef", null)]
    public void Recipe_IsRecognized(string paths, string? expected)
    {
        IEnumerable<LiveSession> sessions = paths
            .Split(' ')
            .Select((own, i) => new LiveSession(new SessionId(i), 0, own.Split(','), null, null, false));

        FoundLock? found = LockRecipes.Find(sessions, path => path == "/s-__lock__").SingleOrDefault();

        Assert.Equal(expected, found is null ? null : $"{found.Path} {found.Recipe} {Ids(found.Holders)}|{Ids(found.Waiters)}");

        static string Ids(IEnumerable<LockNode> nodes) => string.Concat(nodes.Select(node => node.Session.Id.Value));
    }
}
