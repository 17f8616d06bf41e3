using StreamCoord.Coordination.Tests.Tree;
using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Tests.Copies;

/// <summary>A sequencer, its log and a tree that applies each transaction at once.</summary>
internal sealed class MemoryTree
{
    private int _applied;

    public MemoryTree() => Restart();

    public MemoryLog Log { get; } = new();

    public ZNodeTree Tree { get; private set; } = null!;

    public Sequencer Sequencer { get; private set; } = null!;

    /// <summary>Loads a new tree from the compacted log, and begins a term.</summary>
    public void Restart()
    {
        Tree = new ZNodeTree();
        Log.Compacted(_applied).ToList().ForEach(batch => MemoryLog.Apply(Tree, batch));
        Tree.CompleteLoad();
        Sequencer = new Sequencer(Tree, new ZNodeOptions(), Tree.Applied.Epoch.Next(), Log);
        Sequencer.WriteEpochRecord(0, new byte[32]);
        Apply(new ZNodeReply());
    }

    public ZNodeReply Write(WriteOperation operation, SessionId session = default) =>
        Apply(Sequencer.Execute(new ZNodeCaller(session, []), operation, Log.Batches.Count));

    public ZNodeReply Read(ReadOperation operation) => ReadRules.TryRead(Tree, ZNodeCaller.Service, operation, out _)!;

    public ZNodeReply Copy(string copy, CopyStep step) => Apply(Sequencer.Copy(copy, step, 0));

    public void MustCopy(string copy, params IEnumerable<CopyStep> steps) =>
        Assert.All(steps, step => Assert.Null(Copy(copy, step).Message));

    private ZNodeReply Apply(ZNodeReply reply)
    {
        while (_applied < Log.Batches.Count)
        {
            MemoryLog.Apply(Tree, Log.Batches[_applied++]);
        }
        return reply;
    }
}
