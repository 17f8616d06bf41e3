using StreamCoord.Coordination.Copies;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>Writes an import into hidden subtrees, and then publishes them in one transaction (ADR 0039). Thread-safe.</summary>
internal sealed class TreeImporter(CopyCalls calls, TreeFeed feed, ZNodeOptions options) : ITreeImporter
{
    /// <inheritdoc/>
    public Task<ImportOutcome> ImportAsync(ZNodeCaller caller, Zxid sourceZxid, IAsyncEnumerable<WholeZNode> znodes, bool isDryRun)
    {
        _ = CopyRules.EpochAbove(sourceZxid);
        return RunAsync(caller, sourceZxid, znodes, isDryRun);
    }

    /// <summary>Adds znodes that come from this tree, so its zxids need not rise.</summary>
    public Task DuplicateAsync(IAsyncEnumerable<WholeZNode> znodes) => RunAsync(ZNodeCaller.Service, null, znodes, isDryRun: false);

    /// <summary>Adds those deleted znodes of this tree that are still missing.</summary>
    public Task<ImportOutcome> MergeAsync(ZNodeCaller caller, IEnumerable<WholeZNode> znodes, bool isDryRun) =>
        RunAsync(caller, null, znodes.ToAsyncEnumerable(), isDryRun, merges: true);

    private async Task<ImportOutcome> RunAsync(
        ZNodeCaller caller,
        Zxid? sourceZxid,
        IAsyncEnumerable<WholeZNode> znodes,
        bool isDryRun,
        bool merges = false
    )
    {
        await calls.SyncAsync();
        var plan = new ImportPlan(feed.Tree, options, caller, sourceZxid) { Merges = merges };
        string? import = null;
        Task writing = Task.CompletedTask;
        try
        {
            await foreach (WholeZNode znode in znodes)
            {
                plan.Add(znode);
                if (plan.Steps.IsFull)
                {
                    await writing;
                    writing = WriteAsync(plan.Steps.Take());
                }
            }
            await writing;
            await WriteAsync([.. plan.Steps.Take(), plan.Publication]);
            return plan.Outcome;
        }
        catch
        {
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (import is not null)
            {
                await DiscardAsync(import);
            }
            throw;
        }

        async Task WriteAsync(IReadOnlyList<CopyStep> steps)
        {
            if (isDryRun)
            {
                return;
            }
            if (import is null)
            {
                await (sourceZxid is { } source ? calls.ExceedAsync(source) : Task.CompletedTask);
                import = CopyPaths.OfImport(Guid.NewGuid());
                await calls.RunAsync(import, new BeginCopy());
            }
            await calls.RunAsync(import, steps);
        }
    }

    private async Task DiscardAsync(string import)
    {
        try
        {
            while (true)
            {
                await calls.RunAsync(import, new DiscardImport());
            }
        }
        catch (CopyRefusedException)
        {
            // Nothing is left, or the sequencer is unavailable and will discard the rest itself.
        }
    }
}
