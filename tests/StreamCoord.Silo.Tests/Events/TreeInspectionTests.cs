using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Tests.Events;

public sealed class TreeInspectionTests(AuditedServer silo) : IClassFixture<AuditedServer>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ManyWrites_MakeFewEntries_AndKeepTheirAuthor()
    {
        await using ZNodeSession session = await silo.Server.Client.OpenSessionAsync(cancellationToken: Stop);
        await session.CreateAsync("/busy", "first"u8.ToArray(), cancellationToken: Stop);
        await Task.WhenAll(Enumerable.Range(0, 500).Select(i => session.SetAsync("/busy", $"{i}", cancellationToken: Stop)));

        ZNodeHistory history = await silo.GetAsync<ZNodeHistory>("/v1/tree/history?path=/busy");

        Assert.InRange((await silo.GetAsync<Page<Change>>("/v1/changes?filter=/busy")).Total, 1, 250);
        Assert.Equal((100, 500, false), (history.Versions.Count, history.Versions[0].Version, history.IsComplete));
        Assert.All(history.Versions, version => Assert.Equal("orleans", version.Actor?.Listener));
        string restore = $"/v1/tree/restore?path=/busy&zxid={history.Versions[^1].Zxid}";
        Assert.Matches("BadVersion", (await silo.SendAsync("POST", $"{restore}&version=499")).Body);
        await silo.ChangeAsync("POST", $"{restore}&version=500");
        Assert.Equal("first", (await silo.SendAsync("GET", "/v1/tree/data?path=/busy")).Body);
        Assert.Null(
            Assert.Single((await silo.GetAsync<ZNodeHistory>($"/v1/tree/history?path=/busy&since={long.MaxValue}", "bob")).Versions).Actor
        );
    }

    [Fact]
    public async Task DeletedZNode_KeepsItsLastAcl()
    {
        await using ZNodeSession session = await silo.Server.Client.OpenSessionAsync(cancellationToken: Stop);
        await session.AuthenticateAsync(ZNodeCredentials.Digest("admin", AuditedServer.Password), Stop);
        await session.CreateAsync("/private", "key"u8.ToArray(), cancellationToken: Stop);
        await session.SetAclAsync("/private", [new AclEntry(ZNodePermissions.All, "auth", "")], cancellationToken: Stop);
        await session.DeleteAsync("/private", cancellationToken: Stop);

        ZNodeHistory history = await silo.GetAsync<ZNodeHistory>("/v1/tree/history?path=/private");
        string created = $"path=/private&zxid={history.Versions[^1].Zxid}";

        Assert.True(history.IsComplete);
        Assert.Equal(
            [("deleted", null), ("acl_changed", "key"), ("created", "key")],
            history.Versions.Select(version => (version.Change, version.Data?.Text))
        );
        Assert.Empty((await silo.GetAsync<ZNodeHistory>("/v1/tree/history?path=/private", "bob")).Versions);
        Assert.Equal(HttpStatusCode.Gone, (await silo.SendAsync("GET", $"/v1/tree/data?{created}", user: "bob")).Status);
        await silo.ChangeAsync("POST", $"/v1/tree/restore?{created}");
        Assert.Matches("^digest:admin:", Assert.Single((await silo.GetAsync<ZNodeDetail>("/v1/tree/znode?path=/private")).Acl));

        await session.EnsurePathAsync("/private/a/needle", Stop);
        Assert.Equal(1, Assert.Single(await silo.ListAsync<ZNodeSummary>("/v1/tree/children?path=/private")).Children);
        Assert.Single(await silo.ListAsync<ZNodeSummary>("/v1/tree/search?filter=NEEDLE"));
        Assert.Empty(await silo.ListAsync<ZNodeSummary>("/v1/tree/search?filter=NEEDLE", "bob"));
    }

    [Fact]
    public async Task DeletedZNode_IsHiddenByTheAclOfItsParent()
    {
        await using ZNodeSession session = await silo.Server.Client.OpenSessionAsync(cancellationToken: Stop);
        await session.AuthenticateAsync(ZNodeCredentials.Digest("admin", AuditedServer.Password), Stop);
        await session.EnsurePathAsync("/closed/open", Stop);
        await session.DeleteAsync("/closed/open", cancellationToken: Stop);
        await session.SetAclAsync("/closed", [new AclEntry(ZNodePermissions.All, "auth", "")], cancellationToken: Stop);

        Assert.Equal(2, (await silo.GetAsync<ZNodeHistory>("/v1/tree/history?path=/closed/open")).Versions.Count);
        Assert.Empty((await silo.GetAsync<ZNodeHistory>("/v1/tree/history?path=/closed/open", "bob")).Versions);
    }

    [Fact]
    public async Task KazooLock_PassesOnWhenItsHolderIsExpired()
    {
        const string Script = """
            import sys
            from kazoo.client import KazooClient
            for name in "first", "second":
                client = KazooClient(sys.argv[1])
                client.start()
                client.ChildrenWatch("/", lambda children: True)
                client.Lock("/job", name).acquire(timeout=30)
            client.stop()
            """;
        using Process kazoo = Process.Start(Prerequisite.PythonWithKazoo(), ["-c", Script, silo.Server.ZooKeeperConnectionString]);
        LockSummary held = (await silo.AwaitAsync<Page<LockSummary>>("/v1/locks", locks => locks.Items is [{ Waiting: 1 }])).Items[0];
        Contender holder = Assert.Single(held.Holders);
        Assert.Equal(("/job", "first", "127.0.0.1"), (held.Path, holder.Identifier, holder.Address));
        Assert.Contains(new Watcher(held.Waiters[0].Session, "127.0.0.1", "children"), await silo.ListAsync<Watcher>("/v1/tree/watchers"));
        Assert.Equal("zookeeper", (await silo.ListAsync<Change>("/v1/changes?filter=/job"))[0].Actor.Listener);

        await silo.ChangeAsync("POST", $"/v1/sessions/{holder.Session}/expire");
        await kazoo.WaitForExitAsync(Stop);

        Assert.Equal("User admin at 127.0.0.1 expired the session.", await WhyEndedAsync(holder.Session));
        Assert.Equal("The client at 127.0.0.1 closed the session.", await WhyEndedAsync(held.Waiters[0].Session));
    }

    [Fact]
    public async Task SilentSession_IsExplained()
    {
        string id = (string)JsonNode.Parse(await silo.ChangeAsync("POST", "/v1/sessions", """{"timeout_ms":1000}"""))!["id"]!;

        Assert.Matches("the client at 127.0.0.1 sent no heartbeat for 1000 ms", await WhyEndedAsync(id));
        Assert.Single(await silo.ListAsync<Decision>($"/v1/decisions?kind=session&filter={id}"));
    }

    [Fact]
    public async Task BrokerSession_CannotBeExpired()
    {
        SessionSummary broker = Assert.Single(await silo.ListAsync<SessionSummary>("/v1/sessions"), session => session.IsService);

        Assert.Equal(HttpStatusCode.BadRequest, (await silo.SendAsync("POST", $"/v1/sessions/{broker.Id}/expire")).Status);
    }

    private async Task<string> WhyEndedAsync(string id) =>
        (await silo.AwaitAsync<Explanation>($"/v1/explain/sessions/{id}", why => why.Events.Count > 0)).Summary;
}
