using StreamCoord.Coordination.Sessions;

namespace StreamCoord.Coordination.Tests.Sessions;

/// <summary>Tests when a session without heartbeats may expire in a cluster.</summary>
public sealed class SiloReportsTests
{
    private const int TimeoutMs = 10_000;
    private const int LastHeartbeatMs = 60_000;

    [Fact]
    public void EveryTimeout_DisconnectsTheClientBeforeTheExpiry() =>
        Assert.DoesNotContain(Enumerable.Range(1, 100_000).Append(int.MaxValue), timeoutMs =>
            SessionTimeouts.ServedMs(timeoutMs) + SessionTimeouts.ClientPatienceMs(timeoutMs) >= SessionTimeouts.HeldMs(timeoutMs)
        );

    [Fact]
    public void WhileAllSilosReport_ASessionExpiresAfterItsTimeout() => Assert.InRange(FindExpiry(_ => Guid.Empty), 70_000, 73_000);

    [Fact]
    public void ASilentSilo_DelaysTheExpiry() => Assert.InRange(FindExpiry(nowMs => nowMs <= 63_000 ? Guid.Empty : null), 78_000, 80_000);

    [Fact]
    public void ANewTerm_DelaysTheExpiry() => Assert.InRange(FindExpiry(_ => Guid.Empty, startMs: LastHeartbeatMs), 75_000, 77_000);

    [Fact]
    public void ASiloThatGetsNoResponses_CannotDelayItForever() => Assert.InRange(FindExpiry(_ => Guid.NewGuid()), 85_000, 90_000);

    private static long FindExpiry(Func<long, Guid?> reportAt, long startMs = 0)
    {
        long nowMs = LastHeartbeatMs;
        var reports = new SiloReports(startMs, TimeoutMs);
        var tracker = new SessionTracker(tickMs: 2_000, nowMs)
        {
            DelaysExpiry = (_, dueMs) => reports.MayBeServed(TimeoutMs, dueMs, nowMs),
        };
        tracker.Add(new SessionId(1), TimeoutMs);
        for (; tracker.Advance(nowMs).Count == 0 && nowMs < 200_000; nowMs += 500)
        {
            if (reportAt(nowMs) is { } series)
            {
                reports.Record(series, nowMs);
            }
        }
        return nowMs;
    }
}
