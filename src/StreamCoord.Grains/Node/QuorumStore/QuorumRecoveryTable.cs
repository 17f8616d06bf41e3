using System.Globalization;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Recovery;
using StreamCoord.Quorum;
using StreamCoord.Quorum.State;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>A recovery in the quorum. Every step writes the request's row, so steps are serial. Stateless.</summary>
internal sealed class QuorumRecoveryTable(QuorumMember quorum) : IRecoveryTable
{
    private const string Table = "recovery";
    private const string Reports = "recovery-reports";
    private const string Identity = "identity";
    private const string Without = "without";
    private const string Origin = "origin";
    private const string Outcome = "outcome";
    private const string RequestedMs = "requested-ms";

    /// <summary>Continues a database's identity, so that each silo checks the moved rows against those that it has seen.</summary>
    public static Write Inherit(string identity) => new(Table, Identity, identity);

    /// <summary>Turns a survivor's copy into the first state of the next generation, which waits for the silos' reports.</summary>
    public static StoreState Request(StoreState survived, IEnumerable<NodeId> without, NodeId origin, long? requestedMs = null) =>
        survived.Apply([
            .. QuorumMembershipTable.Clear(survived),
            .. ClearReports(survived),
            StoreState.Seal with
            {
                Value = null,
            },
            new Write(Table, Identity, null),
            new Write(Table, Outcome, null),
            new Write(Table, RequestedMs, requestedMs?.ToString(CultureInfo.InvariantCulture)),
            new Write(Table, Origin, NodeList.Format([origin])),
            new Write(Table, Without, NodeList.Format(without)),
        ]);

    public static bool IsUnfinished(StoreState state) => state.Find(Table, Without) is not null;

    /// <summary>Returns when the last recovery was requested, in milliseconds since 1970.</summary>
    public static long? FindRequestedMs(StoreState state) =>
        state.Find(Table, RequestedMs) is { } row ? long.Parse(row.Value, CultureInfo.InvariantCulture) : null;

    public async Task<string> ReadIdentityAsync() => await FindAsync(Identity) ?? $"quorum/{quorum.Store.Id:n}";

    public async Task<bool> IsRequestedAsync() => await FindAsync(Without) is not null;

    public async Task<bool> IsRecoveredAsync(string identity) => await FindAsync(Outcome) is not null;

    public async Task<string> ReadOutcomeAsync() => (await FindAsync(Outcome))!;

    public Task ReportAsync(RecoveryReport report) =>
        quorum.WriteAsync(state =>
            state.Find(Table, Without) is { } request
                ? [new Write(Table, Without, request.Value), new Write(Reports, $"{report.NodeId}", report.ToJson())]
                : []
        );

    public Task<string?> TryFinishAsync(string clusterId, string identity) =>
        quorum.UpdateAsync(
            (state, writes) =>
            {
                if (state.Find(Table, Without) is not { } request)
                {
                    return null;
                }
                RecoveryReport[] reports = [.. state.RowsOf(Reports).Values.Select(row => RecoveryReport.Parse(row.Value))];
                RecoveryPlan plan = RecoveryPlan.Decide(
                    reports,
                    NodeList.Parse(request.Value).ToHashSet(),
                    [.. LeadershipRows.All(state)],
                    state.Find(Table, Origin) is { } origin ? NodeList.Parse(origin.Value)[0] : null
                );
                if (plan.Missing.Count > 0)
                {
                    return $"node {string.Join(", ", plan.Missing)} to start with its data; if that is lost, recover again with --without";
                }
                if (plan.Rows.Count == 0)
                {
                    return "the nodes that have data to start";
                }
                writes.AddRange([
                    .. LeadershipRows.All(state).Select(LeadershipRows.Delete),
                    .. plan.Table.Select(LeadershipRows.Put),
                    .. ClearReports(state),
                    new Write(Table, Without, null),
                    new Write(Table, Outcome, plan.Describe()),
                ]);
                return null;
            }
        );

    private static IEnumerable<Write> ClearReports(StoreState state) =>
        state.RowsOf(Reports).Keys.Select(node => new Write(Reports, node, null));

    private async Task<string?> FindAsync(string key) => (await quorum.ReadAsync()).Find(Table, key)?.Value;
}
