using System.Text;
using StreamCoord.Client;
using StreamCoord.Simulator.Kafka;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// Writes a znode with an ACL, and creates TTL znodes under a quota. Checks that a session stays authenticated after a reconnect, and that
/// anonymous clients cannot read the znode or its history.
/// </summary>
internal sealed class PrivateTree(Cluster cluster) : AppWorkload(cluster, "private", pauseMs: 300)
{
    private const string Root = "/private",
        Secret = $"{Root}/secret",
        Box = $"{Root}/box",
        Quota = $"/zookeeper/quota{Root}";

    private const int CountMax = 8;

    // No client has an address in this range.
    private static readonly AclEntry[] OwnerOnly = [new(ZNodePermissions.All, "auth", ""), new(ZNodePermissions.Read, "ip", "10.9.0.0/16")];

    private readonly Dictionary<Zxid, string> _versions = [];
    private ZNodeSession? _loggedIn;
    private int _refusedCount;
    private int _revisionCount;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("secrets", _versions.Count), ("exceeded quotas", _refusedCount), ("revisions", _revisionCount)];

    protected override Task PrepareAsync() =>
        RepeatAsync(async app =>
        {
            ZNodeSession session = await LogInAsync(app);
            await session.EnsurePathAsync(Root);
            await session.EnsurePathAsync(Quota);
            await session.EnsureAsync($"{Quota}/zookeeper_limits", Encoding.UTF8.GetBytes($"countHardLimit={CountMax}"), default, default);
            await session.EnsurePathAsync($"{Quota}/zookeeper_stats");
            await IgnoreAsync(session.CreateAsync(Secret, acl: OwnerOnly), ZNodeError.NodeExists);
        });

    protected override async Task RunRoundAsync()
    {
        await RepeatAsync(ChangeAsync);
        if (World.Chance(15))
        {
            await Client.TryCallAsync((ITreeInspector inspector) => CheckHistoryAsync(inspector));
            await Client.TryCallAsync((ITreeInspector inspector) => CheckViewsAsync(inspector));
        }
        ZNodeReply? stranger = await Client.TryCallAsync(
            async (ICoordination tree) =>
                (await tree.RequestAsync(ZNodeCaller.Anonymous, new MultiReadOperation([new GetDataOperation(Secret)]))).Results?[0]
        );
        Client.Require(stranger?.IsOk != true, "A client that has not logged in has read the secret.");
    }

    protected override async Task CheckAsync()
    {
        for (bool exists = true; exists; await World.DelayAsync(1_000))
        {
            await RepeatAsync(async app => exists = await (await LogInAsync(app)).ExistsAsync(Box) is not null);
            Client.LastAttempt = $"waiting for {Box} and its children to expire";
        }
    }

    // Returns false after the expected error.
    private static async Task<bool> IgnoreAsync(Task call, ZNodeError expected)
    {
        try
        {
            await call;
            return true;
        }
        catch (ZNodeException refusal) when (refusal.Error == expected)
        {
            return false;
        }
    }

    private async Task<ZNodeSession> LogInAsync(App app)
    {
        ZNodeSession session = await OpenSessionAsync(app);
        if (session != _loggedIn)
        {
            await session.AuthenticateAsync(ZNodeCredentials.Digest("owner", "password"));
            _loggedIn = session;
        }
        return session;
    }

    private async Task ChangeAsync(App app)
    {
        (ZNodeSession session, string value) = (await LogInAsync(app), NewValue());
        Task<ZNodeStat> set = session.SetAsync(Secret, value);
        Client.Require(await IgnoreAsync(set, ZNodeError.NoAuth), "A session has lost its login.");
        _versions.Add((await set).Mzxid, value);
        if (World.Chance(10))
        {
            await session.SetAclAsync(Secret, await session.GetAclAsync(Secret));
        }

        await IgnoreAsync(session.CreateAsync(Box, mode: CreateMode.Container), ZNodeError.NodeExists);
        bool[] created = await Task.WhenAll(
            Enumerable
                .Range(0, World.Random.Next(1, 4))
                .Select(_ => session.CreateAsync($"{Box}/item-", mode: CreateMode.PersistentSequentialWithTtl, ttlMs: 2_000))
                .Select(creation => IgnoreAsync(creation, ZNodeError.QuotaExceeded))
        );
        _refusedCount += created.Count(isCreated => !isCreated);
        int? below = await Client.TryCallAsync(
            async (ICoordination tree) => (await tree.RequestAsync(ZNodeCaller.Service, new CountDescendantsOperation(Root))).Count
        );
        Client.Require(below is null or < CountMax, $"{Root} has {below} descendants, which its quota forbids.");
    }

    private async Task<bool> CheckViewsAsync(ITreeInspector inspector)
    {
        ZNodeCaller stranger = ZNodeCaller.Anonymous;
        Client.Require(inspector.FindStat(stranger, Secret) is null, "A stranger sees the Stat of the secret.");
        Client.Require(
            await inspector.FindRevisionAsync(stranger, Secret, _versions.Keys.LastOrDefault(), default) is null,
            "A stranger finds a revision."
        );
        // The silo's copy may lag, but the secret is never deleted.
        bool exists = inspector.FindStat(ZNodeCaller.Service, Secret) is not null;
        IReadOnlyList<string> found = await inspector.SearchAsync(stranger, "/", "SECRET", countMax: 10, default);
        Client.Require(!exists || (found is [Secret] && inspector.MaySee(stranger, Secret)), "A search misses the path of the secret.");
        Client.Require(
            !(await inspector.ListSessionsAsync()).Any(session => session.EphemeralPaths.Contains(Secret)),
            "The secret is listed as ephemeral."
        );
        return true;
    }

    // The history may have gaps, but must say so.
    private async Task<bool> CheckHistoryAsync(ITreeInspector inspector)
    {
        Zxid[] known = [.. _versions.Keys];
        Client.Require(
            (await inspector.ListRevisionsAsync(ZNodeCaller.Anonymous, Secret, 0, default)).Revisions is [],
            "A stranger sees revisions."
        );
        (IReadOnlyList<ZNodeRevision> revisions, bool isComplete) = await inspector.ListRevisionsAsync(
            ZNodeCaller.Service,
            Secret,
            0,
            default
        );
        Zxid[] listed = [.. revisions.Select(revision => revision.Zxid)];
        Client.Require(
            !isComplete || !known.Except(listed).Any(zxid => listed.Any(later => later > zxid)),
            "The history of the secret omits a version."
        );
        foreach (ZNodeRevision revision in revisions.Where(each => _versions.ContainsKey(each.Zxid)).Take(3))
        {
            string data = Encoding.UTF8.GetString(await inspector.ReadDataAsync(revision) ?? []);
            Client.Require(data == _versions[revision.Zxid], $"Revision {revision.Zxid} has the data '{data}'.");
            _revisionCount++;
        }
        return true;
    }
}
