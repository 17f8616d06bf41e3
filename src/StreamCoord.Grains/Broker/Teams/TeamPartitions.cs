using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Teams;

/// <summary>Keeps a team within its limit of partitions, also when several silos add some at once. One per silo; thread-safe.</summary>
/// <remarks>
/// A team with that limit has a counter znode. The transaction that adds partitions also raises it, on condition that neither it nor the
/// teams have changed. Deletions do not lower it, so it is an upper bound. The topics are counted only if that bound leaves no room, or
/// is older than the teams' last change.
/// </remarks>
internal sealed class TeamPartitions(ServiceTree tree, TeamReader reader)
{
    private const string Root = "/streamcoord/team_partitions";
    private const int AttemptsMax = 100;

    // By prefix. This silo's changes for one team take turns, or they would mostly refuse each other's transactions.
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _turns = new();

    /// <summary>Returns the refusal that <see cref="AddAsync"/> would give now, or null.</summary>
    public async Task<TopicReply?> CheckAsync(string topic, int added) => (await PlanAsync(topic, added, isForced: false)).Refusal;

    /// <summary>Runs the transaction that adds partitions, unless they exceed a limit. Exactly one of the results is null.</summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="added">How many it gets.</param>
    /// <param name="isForced">Whether they are only counted, and never refused.</param>
    /// <param name="write">Writes the topic's znodes together with these operations, and returns their BadVersion. It is repeated.</param>
    public async Task<(ZNodeReply? Reply, TopicReply? Refusal)> AddAsync(
        string topic,
        int added,
        bool isForced,
        Func<WriteOperation[], Task<ZNodeReply>> write
    )
    {
        SemaphoreSlim? turn = (await reader.ReadAsync()).Teams?.OfTopic(topic) is { MaxPartitions: not null } team
            ? _turns.GetOrAdd(team.Prefix, _ => new(1, 1))
            : null;
        await (turn?.WaitAsync() ?? Task.CompletedTask);
        try
        {
            return await AddInTurnAsync(topic, added, isForced, write);
        }
        finally
        {
            turn?.Release();
        }
    }

    // A prefix is a valid name for a znode, and a team's name need not be.
    private static string PathOf(Team team) => $"{Root}/{team.Prefix}";

    private async Task<(ZNodeReply?, TopicReply?)> AddInTurnAsync(
        string topic,
        int added,
        bool isForced,
        Func<WriteOperation[], Task<ZNodeReply>> write
    )
    {
        Claim claim = await PlanAsync(topic, added, isForced);
        for (int attempt = 0; claim.Refusal is null && attempt < AttemptsMax; attempt++)
        {
            ZNodeReply reply = await write(claim.Writes);
            if (reply.Error != ZNodeError.BadVersion || claim.Writes is [])
            {
                return (reply, null);
            }
            await tree.SyncAsync();
            Claim next = await PlanAsync(topic, added, isForced);
            if (next.Refusal is null && next.Basis == claim.Basis)
            {
                // One of the caller's own conditions has failed.
                return (reply, null);
            }
            claim = next;
        }
        return (
            null,
            claim.Refusal
                ?? TopicReply.Refused(ErrorCode.RequestTimedOut, $"Too many topics of the team of '{topic}' are being changed. Try again.")
        );
    }

    // This silo's tree may lack a deletion or a higher limit, so a refusal is made on the latest one.
    private async Task<Claim> PlanAsync(string topic, int added, bool isForced) =>
        await PlanAsync(await reader.ReadAsync(), topic, added, isForced) is { Refusal: null } claim
            ? claim
            : await PlanAsync(await reader.ReadLatestAsync(), topic, added, isForced);

    private async Task<Claim> PlanAsync(StoredTeams stored, string topic, int added, bool isForced)
    {
        if (stored.Teams is not { } teams)
        {
            return Claim.Refused(TeamReader.Unreadable);
        }
        WriteOperation[] unchanged = stored.Version.Exists ? [new CheckOperation(TeamsNode.Path, stored.Version.Number)] : [];
        if (teams.OfTopic(topic) is not { MaxPartitions: not null } team)
        {
            return new(unchanged, (stored.Zxid, Zxid.Zero));
        }
        // Read before the topics, so that its version covers them.
        ZNodeReply counter = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(PathOf(team)));
        (int version, Zxid written) =
            counter.Error == ZNodeError.NoNode ? (0, Zxid.Zero) : (Require(counter).Stat!.Value.Version, counter.Stat!.Value.Mzxid);
        long present =
            written > stored.Zxid
            && long.TryParse(counter.Data.GetValueOrDefault().Span, CultureInfo.InvariantCulture, out long bound)
            && (isForced || team.CheckPartitions(bound, added) is null)
                ? bound
                : await CountAsync(teams, team);
        if (!isForced && team.CheckPartitions(present, added) is { } problem)
        {
            return Claim.Refused(problem);
        }
        byte[] raised = Encoding.UTF8.GetBytes((present + added).ToString(CultureInfo.InvariantCulture));
        // A counter is never deleted, so its version alone names its state.
        return new(
            [.. unchanged, Ensure(Root), Ensure(PathOf(team)), new SetDataOperation(PathOf(team), raised, version)],
            (stored.Zxid, written)
        );

        static CreateOperation Ensure(string path) => new(path, null, AclEntry.ReadOnly, MayExist: true);
    }

    private async Task<long> CountAsync(TeamSet teams, Team team)
    {
        long count = 0;
        foreach (string topic in (await tree.ListAsync(TopicPaths.Topics)).Where(name => teams.OfTopic(name)?.Name == team.Name))
        {
            ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(TopicPaths.Topic(topic)));
            count +=
                reply.Error == ZNodeError.NoNode
                    ? 0
                    : TopicNode.Read(topic, Require(reply).Data.GetValueOrDefault().Span).Assignments.Count;
        }
        return count;
    }

    private static ZNodeReply Require(ZNodeReply reply) =>
        reply.IsOk ? reply : throw new TreeRefusedException($"A team's partitions could not be counted: {reply.Error}: {reply.Message}");

    /// <param name="Writes">What the transaction must include.</param>
    /// <param name="Basis">The writes of the teams and of the counter that those depend on.</param>
    /// <param name="Refusal">Set if there must be no transaction.</param>
    private sealed record Claim(WriteOperation[] Writes, (Zxid Teams, Zxid Counter) Basis, TopicReply? Refusal = null)
    {
        public static Claim Refused(string problem) => new([], default, TopicReply.Refused(ErrorCode.PolicyViolation, problem));
    }
}
