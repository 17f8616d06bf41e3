using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Copies;

/// <summary>The part of the <see cref="Sequencer"/> that turns the steps of copies into transactions. Used under the tree's lock.</summary>
/// <remarks>
/// An import lives in one term. One that an earlier term began, that failed a step or that has fallen silent can only be discarded.
/// A step changes <see cref="Holds"/> only after its last check, because the sequencer's undo does not cover that table.
/// </remarks>
internal sealed class CopySequencer(ZNodeTree tree, PendingTree pending, TransactionEmitter emit, ZNodeOptions options)
{
    private const int ImportSilenceMsMax = 60_000;
    private const int DiscardedMax = 4_096;

    // The imports that may continue, and the steady time of their latest step.
    private readonly Dictionary<string, long> _live = [];

    // The task that may write each mirror.
    private readonly Dictionary<string, Guid> _writers = [];

    /// <summary>The holds, including those of transactions in flight.</summary>
    public HoldTable Holds { get; } = HoldTable.Of(tree);

    public string? FindAbandoned(long steadyMs) =>
        Holds.Copies.Keys.FirstOrDefault(copy =>
            CopyPaths.IsImport(copy) && (!_live.TryGetValue(copy, out long lastMs) || steadyMs - lastMs > ImportSilenceMsMax)
        );

    /// <exception cref="CopyRefusedException">The caller must undo the transaction.</exception>
    public void Execute(string copy, CopyStep step, Zxid zxid, long steadyMs)
    {
        bool isImport = CopyPaths.IsImport(copy);
        if (isImport && !_live.Remove(copy) && step is not (BeginCopy or DiscardImport))
        {
            throw new CopyRefusedException(
                ZNodeError.RequestTimeout,
                "The import was cancelled, because the tree changed its leader or received nothing for a minute. Run it again."
            );
        }
        emit.Begin(zxid, isHidden: isImport && step is not PublishImport);
        var writer = new CopyWriter(pending, emit, tree.Acls, zxid);
        switch (step, Holds.Copies.GetValueOrDefault(copy))
        {
            case (BeginCopy { Fence: { } fence }, _) when pending.Find(fence.Path)?.Image.Version != fence.ExpectedVersion:
                throw new CopyRefusedException(ZNodeError.BadVersion, "The mirror has been promoted or deleted.");
            case (BeginCopy, null):
                Create(writer, copy);
                break;
            case (BeginCopy, not null) when !isImport:
            case (HoldSubtree again, { } own) when own.Roots.Contains(again.Root):
                break;
            case (HoldSubtree hold, not null):
                CopyRules.CheckRoot(pending, Holds, hold, tree.Subtrees);
                Create(writer, CopyPaths.MarkerOf(copy, hold.Root));
                break;
            case (WriteCopies write, { } held) when isImport:
                foreach (CopiedChange change in write.Changes)
                {
                    Write(writer, held, change);
                }
                break;
            case (ClaimMirror claim, not null) when !isImport:
                _writers[copy] = claim.Writer;
                break;
            case (AdvanceMirror advance, { } held):
                Advance(writer, copy, held, advance);
                break;
            case (ReleaseMirror release, { } held):
                CheckWriter(copy, release.Writer);
                _writers.Remove(copy);
                Release(writer, copy, held);
                break;
            case (PublishImport publish, { } held) when isImport:
                Publish(writer, copy, held, publish);
                return;
            case (DiscardImport, { } held) when isImport:
                Discard(writer, copy, held);
                return;
            default:
                throw new CopyRefusedException(ZNodeError.NoNode, $"The copy {copy} has ended.");
        }
        if (isImport)
        {
            _live[copy] = steadyMs;
        }
    }

    private void Write(CopyWriter writer, SubtreeSet held, CopiedChange change)
    {
        if (!held.Covers(change.Path))
        {
            throw CopyRules.Invalid($"{change.Path} is outside the subtrees that are being copied.");
        }
        if (change is WholeZNode znode)
        {
            CopyRules.Check(znode, options);
        }
        writer.Write(change);
    }

    private void Advance(CopyWriter writer, string copy, SubtreeSet held, AdvanceMirror advance)
    {
        CheckWriter(copy, advance.Writer);
        foreach (CopiedChange change in advance.Changes)
        {
            bool existed = pending.Find(change.Path) is not null;
            Write(writer, held, change);
            if (held.Roots.Contains(change.Path) && existed == (pending.Find(change.Path) is null))
            {
                writer.CountChildren(ZNodePath.ParentOf(change.Path).ToString(), existed ? 0 : 1);
            }
        }
        writer.SetOwn(copy, advance.Position);
    }

    private void CheckWriter(string copy, Guid writer)
    {
        if (!_writers.TryGetValue(copy, out Guid current) || current != writer)
        {
            throw new CopyRefusedException(ZNodeError.SessionMoved, "The tree's leader or the mirror's task has changed. Retry.");
        }
    }

    private void Publish(CopyWriter writer, string copy, SubtreeSet held, PublishImport publish)
    {
        if (held.Roots.FirstOrDefault(root => pending.Find(root) is null) is { } missing)
        {
            throw CopyRules.Invalid($"The import has not written {missing}.");
        }
        foreach ((string parent, int count) in held.Roots.CountBy(root => ZNodePath.ParentOf(root).ToString()))
        {
            writer.CountChildren(parent, count, publish.Sequences.GetValueOrDefault(parent, int.MinValue));
        }
        Release(writer, copy, held);
    }

    // Znodes that are still in flight are not in the committed tree. A later step finds them.
    private void Discard(CopyWriter writer, string copy, SubtreeSet held)
    {
        foreach (ZNode node in held.Roots.SelectMany(root => tree.Find(root)?.ChildrenFirst() ?? []).Take(DiscardedMax))
        {
            string path = node.Path;
            if (pending.Find(path) is { ChildCount: 0 })
            {
                writer.Write(new CopiedDeletion { Path = path });
            }
        }
        if (held.Roots.All(root => pending.Find(root) is null))
        {
            Release(writer, copy, held);
        }
    }

    private void Release(CopyWriter writer, string copy, SubtreeSet held)
    {
        foreach (string root in held.Roots.ToArray())
        {
            Delete(writer, CopyPaths.MarkerOf(copy, root));
        }
        Delete(writer, copy);
    }

    private void Create(CopyWriter writer, string path)
    {
        writer.CreateOwn(path);
        Holds.Created(path);
    }

    private void Delete(CopyWriter writer, string path)
    {
        writer.DeleteOwn(path);
        Holds.Deleted(path);
    }
}
