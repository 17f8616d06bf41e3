using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.Security;

namespace StreamCoord.Grains.Security;

/// <summary>Deletes expired delegation tokens on the controller. Every silo reports the number of valid ones. Thread-safe.</summary>
internal sealed class DelegationSweep(
    DelegationTokens tokens,
    DelegationStore store,
    DelegationOptions options,
    Controller controller,
    TimeProvider time,
    ILogger<DelegationSweep> logger
) : BackgroundJob(new JobSchedule(IntervalMs) { RunsAtStartup = false }, time, logger), IProblemSource
{
    private const int IntervalMs = 10 * 60 * 1_000;
    private const int WarningPercent = 90;

    private static readonly ProblemKind Filling = new("tokens-near-limit", SubjectKinds.Token, "At the limit, jobs get no new tokens.");

    private static readonly ProblemKind UserFilling = Filling with { HasNames = true };

    private Meter? _meter;

    public IEnumerable<ClusterProblem> Problems => OfCluster.Concat(OfUsers);

    private IEnumerable<ClusterProblem> OfUsers =>
        from user in ListValid().CountBy(token => token.Requester)
        where 100L * user.Value >= (long)WarningPercent * options.CountMaxPerUser
        select UserFilling.Of(
            "",
            $"User '{user.Key}' has created at least {WarningPercent}% of its {options.CountMaxPerUser} delegation tokens. "
                + "Revoke unused ones, or raise StreamCoord:DelegationTokens:CountMaxPerUser.",
            "tokens list"
        );

    private IEnumerable<ClusterProblem> OfCluster =>
        options.CountMax > 0 && 100L * CountValid() >= (long)WarningPercent * options.CountMax
            ?
            [
                Filling.Of(
                    "",
                    $"At least {WarningPercent}% of the {options.CountMax} delegation tokens are in use. "
                        + "Revoke unused ones, or raise StreamCoord:DelegationTokens:CountMax.",
                    "tokens list"
                ),
            ]
            : [];

    protected override Task StartAsync()
    {
        _meter = new Meter("StreamCoord.Tokens");
        _meter.CreateObservableGauge("streamcoord.tokens.valid", CountValid, "{token}", "Delegation tokens that have not expired.");
        return base.StartAsync();
    }

    protected override Task StopAsync(CancellationToken limit)
    {
        _meter?.Dispose();
        return base.StopAsync(limit);
    }

    protected override Task RunRoundAsync(CancellationToken stopping) =>
        controller.Term is null ? Task.CompletedTask : tokens.DeleteExpiredAsync();

    private int CountValid() => ListValid().Count();

    private IEnumerable<DelegationToken> ListValid()
    {
        long nowMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
        return store.Cached.Select(entry => entry.Value).Where(token => !token.HasExpired(nowMs));
    }
}
