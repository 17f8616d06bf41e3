using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Grains.Teams;

/// <summary>
/// Measures the teams that have a limit of stored bytes, so that an append only compares two numbers. Every silo asks all leaders itself,
/// and so depends on no single one. Thread-safe.
/// </summary>
internal sealed class TeamSpace : BackgroundJob, ITeamSpace, IProblemSource
{
    private const int IntervalMs = 2_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private static readonly ProblemKind Full = new("team-full", SubjectKinds.Team, "Its topics refuse new records.", IsCritical: true)
    {
        HasNames = true,
    };

    private readonly SecurityFollower _security;
    private readonly TopicImages _images;
    private readonly IGrainFactory _grains;
    private readonly IClusterNodes _nodes;
    private readonly Attempts _attempts;

    // Used only by the rounds.
    private readonly TeamSizes _sizes = new();

    // The stored bytes by prefix, as of the last round. Null until the first has ended.
    private volatile Dictionary<string, long>? _storedBytes;

    public TeamSpace(
        SecurityFollower security,
        TopicImages images,
        IGrainFactory grains,
        IClusterNodes nodes,
        Attempts attempts,
        TimeProvider time,
        ILogger<TeamSpace> logger
    )
        : base(new JobSchedule(IntervalMs), time, logger)
    {
        (_security, _images, _grains, _nodes, _attempts) = (security, images, grains, nodes, attempts);
        security.TeamsRead += Wake;
    }

    public IEnumerable<ClusterProblem> Problems =>
        Teams.All.Where(IsFull).Select(team => Full.Of(team.Name, DescribeFull(team), $"teams describe {ProblemKind.Escape(team.Name)}"));

    protected override bool IsIdle => !Teams.LimitsBytes;

    private TeamSet Teams => _security.State.Current.Acls.Teams;

    public bool IsFull(Team team) => _storedBytes?.GetValueOrDefault(team.Prefix) >= team.MaxStoredBytes;

    public AppendReply? FindRefusal(string topic) =>
        Teams is not { LimitsBytes: true } teams || teams.OfTopic(topic) is not { MaxStoredBytes: not null } team ? null
        : _storedBytes is null
            ? AppendReply.Untouched(
                ErrorCode.NotLeaderOrFollower,
                $"Node {_nodes.Self} has not measured the team '{team.Name}' yet. Retry."
            )
        : IsFull(team) ? AppendReply.Untouched(ErrorCode.PolicyViolation, DescribeFull(team))
        : null;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        await Task.WhenAll(_security.Loaded, _images.Ready).WaitAsync(stopping);
        TeamSet teams = Teams;
        Dictionary<TopicId, Team> topics = [];
        foreach (string name in teams.LimitsBytes ? _images.List() : [])
        {
            if (teams.OfTopic(name) is { MaxStoredBytes: not null } team && _images.FindId(name) is { } id)
            {
                topics[id] = team;
            }
        }
        TopicId[] ids = [.. topics.Keys];
        List<LogFigures>[] reports = ids is [] ? [] : await Task.WhenAll(_nodes.Running.Select(node => MeasureAsync(node, ids)));
        _storedBytes = _sizes.Add(topics, reports.SelectMany(logs => logs));
    }

    // Without the current size, so that all silos report the same problem.
    private static string DescribeFull(Team team) =>
        $"The team '{team.Name}' has reached its limit of {team.MaxStoredBytes} stored bytes, so its topics accept only tombstones. "
        + "Delete records or topics, lower their retention, or ask an administrator to raise the limit.";

    // Empty if the node does not respond.
    private async Task<List<LogFigures>> MeasureAsync(NodeId node, TopicId[] topics)
    {
        List<LogFigures> logs = [];
        await _attempts.TryAsync(async () =>
            logs = await _grains.GetGrain<INodeTeamsGrain>(NodeKey.Of(node, "")).Measure(topics).WaitAsync(Patience, Time)
        );
        return logs;
    }
}
