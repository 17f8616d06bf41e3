using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Streams;

namespace StreamCoord.Groups.Tests.Streams;

/// <summary>A streams group with its topics, its clock and a compacted log of its records.</summary>
internal sealed class StreamsHarness
{
    public const string GroupId = "app";
    public const int RebalanceTimeoutMs = 300_000;

    private readonly Dictionary<string, (byte[] Key, byte[] Value)> _log = [];

    public StreamsHarness(StreamsGroupOptions? options = null)
    {
        Options = options ?? new();
        Group = new StreamsGroup(GroupId, Options);
    }

    /// <summary>Reads "in", repartitions it, and counts.</summary>
    public static StreamsTopology WordCount { get; } =
        new(0, [Part("0", ["in"], sinks: ["words"]), Part("1", [], [Topic("words")], changelogs: [Topic("counts")])]);

    public StreamsGroupOptions Options { get; }

    public StreamsGroup Group { get; private set; }

    public TopicImage Image { get; private set; } = TopicImage.Empty;

    public StreamsGroupSettings Settings { get; set; } = new(45_000, 5_000, InitialDelayMs: 0, Standbys: 0);

    public long NowMs { get; private set; }

    public int RecordCount => _log.Count;

    public static StreamsTopic Topic(string name, int partitions = 0) => new(name, partitions, -1, [new("cleanup.policy", "compact")]);

    public static Subtopology Part(
        string id,
        string[] sources,
        StreamsTopic[]? repartitions = null,
        string[]? sinks = null,
        StreamsTopic[]? changelogs = null,
        CopartitionGroup? joined = null
    ) => new(id, sources, repartitions ?? [], sinks ?? [], changelogs ?? [], joined is null ? [] : [joined]);

    public static StreamsHeartbeatRequest Joining(string memberId, string? process = null, StreamsTopology? topology = null) =>
        new(memberId, GroupEpoch.Joining)
        {
            Topology = topology ?? WordCount,
            Member = new StreamsMember(process ?? memberId, RebalanceTimeoutMs, topology?.Epoch ?? 0),
            Owned = [],
            EndpointEpoch = -1,
        };

    /// <summary>Shows active tasks as 0_1, and standbys as (0_1).</summary>
    public static string? Show(IEnumerable<StreamsTask>? tasks) =>
        tasks is null ? null : string.Join(' ', tasks.Select(task => task.IsStandby ? $"({task})" : $"{task}"));

    /// <summary>Creates or changes topics, or deletes them if they have no partitions.</summary>
    public StreamsHarness With(int partitions, params string[] topics)
    {
        foreach (string name in topics)
        {
            TopicId id = Image.Find(name)?.TopicId ?? new TopicId(new Guid((int)Image.Version + 1, 0, 0, new byte[8]));
            Image = Image.With(name, partitions == 0 ? null : new ImageTopic(name, id, partitions));
        }
        return this;
    }

    public StreamsHeartbeatReply Send(StreamsHeartbeatRequest request)
    {
        StreamsHeartbeatReply reply = Group.Heartbeat(request, Image, Settings, NowMs);
        IReadOnlyList<StreamsGroupChange> changes = Group.TakeChanges();
        Assert.True(reply.Error == ErrorCode.None || changes.Count == 0, "A refused request changed the group.");
        Write(changes);
        return reply;
    }

    public StreamsHeartbeatReply Beat(string memberId, GroupEpoch epoch, IReadOnlyList<StreamsTask>? owned = null) =>
        Send(new(memberId, epoch) { Owned = owned });

    public void Pass(long ms)
    {
        NowMs += ms;
        Group.Advance(NowMs);
        Write(Group.TakeChanges());
    }

    public void Write(IEnumerable<StreamsGroupChange> changes)
    {
        foreach (StreamsGroupChange change in changes)
        {
            byte[] key = StreamsGroupRecords.Key(GroupId, change);
            _log.Remove(Convert.ToHexString(key));
            if (StreamsGroupRecords.Value(change) is { } value)
            {
                _log.Add(Convert.ToHexString(key), (key, value));
            }
        }
    }

    /// <summary>Replaces the group by one that is loaded from its records.</summary>
    public void FailOver()
    {
        var state = new StreamsGroupState();
        foreach ((byte[] key, byte[] value) in _log.Values)
        {
            state.Apply(StreamsGroupRecords.Read(key, value, isTombstone: false)!.Value.Change);
        }
        Group = state.Exists ? new StreamsGroup(GroupId, Options, state, Image, Settings, NowMs) : new StreamsGroup(GroupId, Options);
    }

    public ErrorCode Commit(string memberId, GroupEpoch epoch, string topic, int partition) =>
        Group
            .CheckCommit(
                new(epoch.Value, memberId, null, -1, [new(new(topic, partition), new Offset(1), LeaderEpoch.Unknown, null)]),
                NowMs
            )
            .Error;
}
