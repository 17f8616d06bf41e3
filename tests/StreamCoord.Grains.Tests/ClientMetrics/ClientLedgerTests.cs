using StreamCoord.ClientMetrics;
using StreamCoord.Grains.ClientMetrics;

namespace StreamCoord.Grains.Tests.ClientMetrics;

[RunsIn(TestTier.Fast)]
public sealed class ClientLedgerTests
{
    private static readonly NodeId Self = new(1);
    private static readonly PushOrder Order = new(7, ["*"], IntervalMs: 30_000);
    private static readonly MetricsPush Push = new(7, IsLast: false, 0, default);

    private readonly ClientLedger _ledger = new(clientsMax: 2);

    [Fact]
    public void APush_IsAdmitted_AfterHalfAnInterval()
    {
        Assert.Equal(ErrorCode.None, _ledger.AdmitPush(Client(1), Order, Push, 0));
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, _ledger.AdmitPush(Client(1), Order, Push, 14_999));
        Assert.Equal(ErrorCode.None, _ledger.AdmitPush(Client(1), Order, Push, 15_000));
    }

    [Fact]
    public void AnotherUser_CannotCloseAClient()
    {
        _ledger.AdmitPush(Client(1) with { User = "bob" }, Order, Push with { IsLast = true }, 0);

        Assert.Equal(ErrorCode.None, _ledger.AdmitPush(Client(1), Order, Push, 0));
    }

    [Fact]
    public void TheLongestIdleClient_MakesRoom_AndSilentOnesAreForgotten()
    {
        foreach ((byte id, long nowMs) in ((byte, long)[])[(1, 0), (2, 1), (1, 2), (3, 3)])
        {
            _ledger.AdmitRequest(Client(id), Order, nowMs);
        }
        Assert.Equal([Client(1), Client(3)], _ledger.List(Self, 3).Select(report => report.Client));

        _ledger.Trim(90_002);
        Assert.Equal([Client(3)], _ledger.List(Self, 3).Select(report => report.Client));
        Assert.Empty(_ledger.List(Self, 90_003));
    }

    [Fact]
    public void ALatency_IsKept_UntilTheNextOfItsKind()
    {
        _ledger.AdmitPush(Client(1), Order, Push, 0);
        _ledger.Report(Client(1), [new("rebalance", 3_000, 3_000), new("fetch", 5, 9)]);
        _ledger.Report(Client(1), [new("fetch", 2, 4)]);

        Assert.Equal([new("fetch", 2, 4), new("rebalance", 3_000, 3_000)], Assert.Single(_ledger.List(Self, 0)).Latencies);
    }

    private static ClientInstance Client(byte id) => new(new Guid(id, 0, 0, new byte[8]), "alice", "app", "java", "4", "127.0.0.1", 1);
}
