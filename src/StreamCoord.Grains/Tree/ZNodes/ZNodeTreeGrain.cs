using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Gives a <see cref="SequencerHost"/> its turns and timers.</summary>
/// <remarks>Reentrant, so that writes are sequenced while others are being appended.</remarks>
[Reentrant, NodePlacement, GrainType("znodetree")]
internal sealed class ZNodeTreeGrain(SequencerHost sequencer, ZNodeOptions options)
    : Grain,
        IZNodeTreeGrain,
        ITreeCopyGrain,
        ITreeLeaseGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        DelayDeactivation(Timeout.InfiniteTimeSpan);
        AddTimer(sequencer.TickAsync, options.TickTimeMs / 2);
        AddTimer(sequencer.CheckContainersAsync, options.ContainerCheckMs);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        sequencer.EndTerm();
        return Task.CompletedTask;
    }

    public Task<LeaderEpoch> GetTerm() => sequencer.GetTermAsync();

    public Task<WriteBatchReply> Submit(WriteBatch batch) => sequencer.SubmitAsync(batch);

    public Task<Zxid> Sync() => sequencer.SyncAsync();

    public Task<IReadOnlyList<SessionId>> Touch(IReadOnlyList<SessionId> sessions) => sequencer.TouchAsync(sessions);

    public Task<ReportReply> Report(Guid series, SessionId[] sessions) => sequencer.ReportAsync(series, sessions);

    public Task<IReadOnlyList<SessionExpiry>> ListExpiries() => sequencer.ListExpiriesAsync();

    public Task<ZNodeReply> ResumeSession(SessionId session, ReadOnlyMemory<byte> password, int? timeoutMs) =>
        sequencer.ResumeSessionAsync(session, password, timeoutMs);

    public Task<ZNodeReply> Copy(string copy, CopyStep[] steps) => sequencer.CopyAsync(copy, steps);

    public Task RaiseEpoch(LeaderEpoch above) => sequencer.RaiseEpochAsync(above);

    private void AddTimer(Func<Task> action, int periodMs)
    {
        TimeSpan period = TimeSpan.FromMilliseconds(periodMs);
        this.RegisterGrainTimer(_ => action(), new GrainTimerCreationOptions(period, period) { Interleave = true });
    }
}
