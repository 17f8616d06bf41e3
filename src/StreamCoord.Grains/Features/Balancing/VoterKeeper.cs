using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>
/// Applies <see cref="VoterRules"/> to every removal of a voter. On the controller, it also fills the places that are empty, and takes
/// the votes off drained silos, whatever the balancer's mode. Each step can be repeated, also by another silo. Thread-safe.
/// </summary>
internal sealed partial class VoterKeeper(
    QuorumAdministration quorum,
    QuorumClusterStore store,
    BalancePolicyStore policies,
    TopicPlaces places,
    IBrokers brokers,
    Controller controller,
    TimeProvider time,
    ILogger<VoterKeeper> logger
) : BackgroundJob(new JobSchedule(5_000), time, logger), IQuorum
{
    private readonly ILogger _logger = logger;

    public Task<QuorumDescription> DescribeAsync() => quorum.DescribeAsync();

    public async Task<string?> AddVoterAsync(NodeId node) =>
        await ReadAsync() is { IsShort: false } rules && rules.Seats.Any(seat => seat.Node == node && seat.IsDrained)
            ? $"Node {node} is drained, so it would lose the vote again. "
                + $"To return it to service, run 'streamcoord cluster balance maintenance {node} off'."
            : await quorum.AddVoterAsync(node);

    public async Task<string?> RemoveVoterAsync(NodeId node)
    {
        VoterRules rules = await ReadAsync();
        if (rules.Seats.FirstOrDefault(seat => seat.Node == node) is not { IsVoter: true } voter)
        {
            return await quorum.RemoveVoterAsync(node);
        }
        bool isLeaving = voter.IsDrained || !voter.IsRunning;
        if (rules.NeedsSuccessor(isLeaving) && rules.FindSuccessor(node) is { } successor)
        {
            return await quorum.AddVoterAsync(successor) ?? await quorum.RemoveVoterAsync(node);
        }
        return isLeaving || !rules.NeedsSuccessor(isLeaving)
            ? await quorum.RemoveVoterAsync(node)
            : $"No other silo can take the vote of node {node}, and the cluster keeps {rules.VotersMin} voters. "
                + $"Start another silo, or run 'streamcoord cluster remove {node}'.";
    }

    /// <summary>Takes the vote off a silo that leaves. Returns false if the quorum would be smaller for it, or has refused.</summary>
    public async Task<bool> TryRelieveAsync(NodeId voter)
    {
        VoterRules rules = await ReadAsync();
        bool mayLeave =
            !rules.Seats.Any(seat => seat.Node == voter && seat.IsVoter)
            || !rules.NeedsSuccessor(isLeaving: true)
            || (rules.FindSuccessor(voter) is { } successor && await quorum.AddVoterAsync(successor) is null);
        return mayLeave && await quorum.RemoveVoterAsync(voter) is null;
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (controller.Term is null)
        {
            return;
        }
        VoterRules rules = await ReadAsync();
        if (rules.IsShort && rules.FindSuccessor() is { } observer)
        {
            await quorum.AddVoterAsync(observer);
        }
        else if (rules.Seats.FirstOrDefault(seat => seat is { IsVoter: true, IsDrained: true, IsRunning: true }) is { } drained)
        {
            await TryRelieveAsync(drained.Node);
        }
    }

    protected override void LogFailure(Exception failure, TimeSpan retryDelay) =>
        LogFailed(_logger, failure.IsUnavailable() ? LogLevel.Debug : LogLevel.Warning, failure);

    private async Task<VoterRules> ReadAsync()
    {
        IReadOnlyList<QuorumNode> members = (await quorum.DescribeAsync()).Members;
        BalancePolicy policy = await policies.ReadAsync();
        IEnumerable<Seat> seats =
            from member in members
            let isRunning = member.IsLive && places.LiveNodes.Contains(member.Node)
            let isDrained = policy.Drained.Contains(member.Node.Value)
            select new Seat(member.Node, member.IsVoter, brokers.Find(member.Node)?.Rack)
            {
                IsRunning = isRunning,
                IsDrained = isDrained,
                IsInService = isRunning && !member.IsDiskFailing && !isDrained,
                IsInMaintenance = policy.Maintenance.Contains(member.Node.Value),
                IsJoining = member is { IsVoter: false, IsLive: true, IsDiskFailing: false } && store.Voters.Contains(member.Node),
            };
        return new VoterRules([.. seats], store.VotersMin);
    }

    [LoggerMessage(EventId = 7310, Message = "The quorum's voters could not be checked or changed; the next round tries again.")]
    private static partial void LogFailed(ILogger logger, LogLevel level, Exception failure);
}
