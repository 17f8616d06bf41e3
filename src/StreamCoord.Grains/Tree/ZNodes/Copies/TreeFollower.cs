using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Tree;
using StreamCoord.Memory;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>
/// Repeats each transaction of another cluster in a mirror's subtrees. Where the source no longer has its transactions, copies the
/// difference to its present state instead. Not thread-safe. After a failure, a new follower resumes from the stored position.
/// </summary>
/// <param name="tree">This silo's committed tree.</param>
/// <param name="calls">Writes to it.</param>
/// <param name="claim">The mirror, which this follower has claimed.</param>
/// <param name="save">Saves existing znodes before the first copy replaces them, and returns their place.</param>
internal sealed class TreeFollower(ZNodeTree tree, CopyCalls calls, ClaimedMirror claim, Func<IReadOnlyList<WholeZNode>, Task<string>> save)
{
    // Storing the position after every foreign transaction would keep two clusters that mirror each other busy for ever.
    private const int UnstoredRecordsMax = 10_000;

    private readonly SubtreeSet _subtrees = new(HeldZNodes.RootsOf(tree, claim.Copy));
    private TreePosition _stored = claim.Position;

    // Null while the follower repeats single transactions.
    private SourceImage? _image = claim.Position.IsExact ? null : NewImage();

    // A follower first reads its last batch again, to see that the source still has it.
    private Offset _next = claim.Position.IsExact ? new Offset(claim.Position.Offset) : Offset.Zero;

    public TreePosition Position { get; private set; } = claim.Position;

    /// <summary>The source's offset below which all changes are here.</summary>
    public Offset CopiedEnd { get; private set; }

    /// <summary>The source's offset at or after the latest change of the subtrees.</summary>
    public long ChangedAt { get; private set; } = claim.Position.Offset;

    /// <summary>Prepares to continue after a failed fetch, during which the source may have lost transactions.</summary>
    public void Rewind() => _next = _image is null ? new Offset(Position.Offset) : _next;

    /// <summary>
    /// Processes one fetch. Returns the number of records of the source's log that are left: 0 if the znodes are up to date.
    /// </summary>
    /// <exception cref="CopyRefusedException">The follower has ended.</exception>
    public async Task<long> StepAsync(ITreeSource source, CancellationToken stop)
    {
        (ReadOnlyMemory<byte> bytes, Offset end) = await source.FetchAsync(_next, stop) ?? throw await DivergeAsync();
        List<SourceTransaction> transactions = SourceBatches.Decode(bytes.Span, _subtrees);
        if (_image is null)
        {
            await RepeatAsync(transactions);
        }
        else if (transactions is [.., var last])
        {
            transactions.ForEach(_image.Apply);
            _next = last.NextOffset;
            if (_next >= end && last.Zxid is not null)
            {
                await CopyAsync(_image, last, stop);
                _image = null;
            }
        }
        CopiedEnd = _image is null ? _next : CopiedEnd;
        return Math.Max(end.Value - _next.Value, _image is null && _next.Value > Position.Offset ? 0 : 1);
    }

    private static SourceImage NewImage() => new(RequestMemory.DefaultBytesMax);

    private async Task RepeatAsync(List<SourceTransaction> transactions)
    {
        if (transactions is [{ Zxid: { } again } first, ..] && first.Offset.Value <= Position.Offset && again.Value != Position.Zxid)
        {
            throw await DivergeAsync();
        }
        List<CopyStep> steps = [];
        foreach (SourceTransaction transaction in transactions)
        {
            bool isKnown = transaction.Offset.Value <= Position.Offset;

            if (transaction.Zxid is not { } zxid || transaction.Offset != _next || (transaction.PublishesImport && !isKnown))
            {
                (_image, _next) = (NewImage(), Offset.Zero);
                break;
            }
            IReadOnlyList<CopiedChange> changes = isKnown || transaction.IsHidden ? [] : transaction.Changes;
            (Position, _next) = (Position.After(transaction, changes), transaction.NextOffset);
            if (changes.Count > 0 || zxid.Epoch != new Zxid(_stored.Zxid).Epoch || Position.Offset - _stored.Offset > UnstoredRecordsMax)
            {
                steps.Add(Advance(changes));
            }
        }
        if (steps.Count > 0)
        {
            await calls.RunAsync(claim.Copy, steps);
        }
    }

    private async Task CopyAsync(SourceImage image, SourceTransaction last, CancellationToken stop)
    {
        if (last.Zxid < new Zxid(Position.Zxid))
        {
            throw await DivergeAsync();
        }
        IReadOnlyList<WholeZNode> local = HeldZNodes.List(tree, _subtrees.Roots);
        List<CopiedChange> changes = image.ChangesFrom(local);
        if (Position.Zxid == 0 && local.Count > 0 && changes.Count > 0)
        {
            Position = Position with { SavedAt = await save(local) };
        }
        Position = Position.After(last, changes) with { IsExact = false };
        var steps = new StepBuffer(Advance);
        foreach (CopiedChange change in changes)
        {
            steps.Add(change);
            if (steps.IsFull)
            {
                stop.ThrowIfCancellationRequested();
                await calls.RunAsync(claim.Copy, steps.Take());
            }
        }
        IReadOnlyList<CopyStep> rest = steps.Take();
        Position = Position with { IsExact = true };
        await calls.RunAsync(claim.Copy, [.. rest, Advance([])]);
    }

    private AdvanceMirror Advance(IReadOnlyList<CopiedChange> changes)
    {
        // Otherwise the mirror could never be released.
        _ = CopyRules.EpochAbove(new Zxid(Position.HighestZxid));
        _stored = Position;
        ChangedAt = changes.Count > 0 ? Position.Offset : ChangedAt;
        return new AdvanceMirror(claim.Writer, changes, Position.ToBytes());
    }

    // Stored, because compaction at the source will remove the evidence.
    private async Task<CopyRefusedException> DivergeAsync()
    {
        Position = Position with { HasDiverged = true };
        await calls.RunAsync(claim.Copy, Advance([]));
        return new CopyRefusedException(ZNodeError.DataInconsistency, "The source has lost transactions that were already copied.");
    }
}

/// <summary>The permission to write a mirror's znodes, and their position when it was granted.</summary>
internal sealed record ClaimedMirror(string Copy, Guid Writer, TreePosition Position);
