using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;

namespace StreamCoord.Cli.ZNodes;

/// <summary>Raises a znode's sequence counter by repeatedly creating and deleting a child, batched in multis. Used once.</summary>
/// <param name="call">The command context.</param>
/// <param name="path">The parent.</param>
internal sealed class SequenceRaise(Invocation call, string path)
{
    private const string StepName = ".streamcoord-import";

    /// <summary>Ensures that the next sequential child gets at least this number. Durable on completion.</summary>
    public async Task RunAsync(int next)
    {
        Stat stat = (await call.SendAsync(ZNodeApi.Stat(ZNodeCommands.RequireAbsolute(path), sync: true))).Stat;
        string step = ZNodeCommands.Join(path, StepName);
        var batch = new ZNodeBatch(call);
        for (long created = StatArithmetic.ChildrenCreated(stat.Cversion, stat.NumChildren); created < next; created++)
        {
            await batch.AddAsync(new("create", step), step.Length);
            await batch.AddAsync(new("delete", step), step.Length);
        }
        await batch.FlushAsync();
    }
}
