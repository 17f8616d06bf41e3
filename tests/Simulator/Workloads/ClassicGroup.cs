using System.Text;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Members join and leave a classic group. All members of a generation must get their own part of one plan, and a member of an older
/// generation must not be told to carry on. A round ends when all are in the same generation.
/// </summary>
internal sealed class ClassicGroup(Cluster cluster) : Workload(cluster, "classic", pauseMs: 500)
{
    private const int Outside = -1;

    private static readonly ErrorCode[] Rejoin =
    [
        ErrorCode.MemberIdRequired,
        ErrorCode.UnknownMemberId,
        ErrorCode.IllegalGeneration,
        ErrorCode.RebalanceInProgress,
    ];

    // The plan that members have received in each generation.
    private readonly Dictionary<int, string> _plans = [];
    private readonly int[] _generations = [Outside, Outside];
    private int _planCount;
    private int? _leaver;

    public override IEnumerable<(string Name, int Count)> Activity => [("classic generations", _plans.Count)];

    private int Newest => _plans.Keys.DefaultIfEmpty().Max();

    protected override async Task PrepareAsync()
    {
        // A group without offsets is deleted while it is empty, and its generations would then start again.
        await Client.CreateTopicAsync(Name, partitionCount: 1);
        await Client.CommitAsync(Name, (await Client.DescribeAsync(Name)).TopicId, offset: 0);
        foreach (int member in Enumerable.Range(0, _generations.Length))
        {
            World.Spawn(() => RunMemberAsync(new KafkaClient(Client.Cluster, $"{Name} member {member}"), member));
        }
    }

    protected override async Task RunRoundAsync()
    {
        _leaver = World.Random.Next(_generations.Length);
        while (_leaver is not null || _generations.Any(generation => generation != Newest))
        {
            await World.DelayAsync(100);
        }
    }

    private async Task RunMemberAsync(KafkaClient client, int member)
    {
        for (string id = ""; !HasEnded; await World.DelayAsync(World.Between(1, 100)))
        {
            var join = new JoinGroupRequest
            {
                GroupId = Name,
                MemberId = id,
                SessionTimeoutMs = 6_000,
                RebalanceTimeoutMs = 3_000,
                ProtocolType = Name,
                Protocols = [new() { Name = Name }],
            };
            (JoinGroupResponse joined, ErrorCode error) = await AskAsync<JoinGroupResponse>(client, join, 7, each => each.ErrorCode);
            id =
                error is ErrorCode.None or ErrorCode.MemberIdRequired ? joined.MemberId
                : error == ErrorCode.UnknownMemberId ? ""
                : id;
            if (error == ErrorCode.None && await TrySyncAsync(client, joined))
            {
                _generations[member] = joined.GenerationId;
                while (!HasEnded && _leaver != member && await TryBeatAsync(client, joined))
                {
                    await World.DelayAsync(World.Between(1, 1_000));
                }
                _generations[member] = Outside;
            }
            if (_leaver == member && id != "")
            {
                await AskAsync<LeaveGroupResponse>(client, new LeaveGroupRequest { GroupId = Name, MemberId = id }, 2, each =>
                    each.ErrorCode
                );
                (id, _leaver) = ("", null);
            }
        }
    }

    private async Task<bool> TrySyncAsync(KafkaClient client, JoinGroupResponse joined)
    {
        int plan = ++_planCount;
        var sync = new SyncGroupRequest
        {
            GroupId = Name,
            MemberId = joined.MemberId,
            GenerationId = joined.GenerationId,
            Assignments =
            [
                .. joined.Members.Select(each => new SyncGroupRequest.SyncGroupRequestAssignment
                {
                    MemberId = each.MemberId,
                    Assignment = Encoding.UTF8.GetBytes($"{plan} {each.MemberId}"),
                }),
            ],
        };
        (SyncGroupResponse synced, ErrorCode error) = await AskAsync<SyncGroupResponse>(client, sync, 4, each => each.ErrorCode);
        if (error == ErrorCode.None)
        {
            string part = Encoding.UTF8.GetString(synced.Assignment.Span);
            _plans.TryAdd(joined.GenerationId, part.Split(' ')[0]);
            string expected = $"{_plans[joined.GenerationId]} {joined.MemberId}";
            client.Require(part == expected, $"In generation {joined.GenerationId}, it gets '{part}' instead of '{expected}'.");
        }
        return error == ErrorCode.None;
    }

    private async Task<bool> TryBeatAsync(KafkaClient client, JoinGroupResponse joined)
    {
        bool isOutdated = joined.GenerationId < Newest;
        var beat = new HeartbeatRequest
        {
            GroupId = Name,
            MemberId = joined.MemberId,
            GenerationId = joined.GenerationId,
        };
        bool isAccepted = (await AskAsync<HeartbeatResponse>(client, beat, 4, each => each.ErrorCode)).Error == ErrorCode.None;
        client.Require(!(isAccepted && isOutdated), $"Its heartbeat of generation {joined.GenerationId} is accepted during {Newest}.");
        return isAccepted;
    }

    private Task<(T Response, ErrorCode Error)> AskAsync<T>(KafkaClient client, IKafkaBody request, short version, Func<T, short> errorOf)
        where T : class, IKafkaMessage<T> => client.AskAsync(Route.Group(Name), request, version, errorOf, Rejoin);
}
