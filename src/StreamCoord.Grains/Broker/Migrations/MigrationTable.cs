using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Migrations;

/// <summary>
/// Rewrites the metadata that earlier releases have stored. Every silo runs all steps at startup, before it serves topics, and it may be
/// killed in any of them. So a step must find out what is left to do, and must tolerate other silos that do the same. Stateless.
/// </summary>
/// <remarks>docs/internals/old-data.md lists these steps, and the old formats that are read in place.</remarks>
internal sealed class MigrationTable(ServiceTree tree, BaseNodes nodes, TopicMigration? topics = null)
{
    /// <summary>The oldest comes first.</summary>
    private Func<Task>[] Steps => [MoveTopicsToTreeAsync, CopyProducerIdBlockAsync];

    public async Task RunAsync()
    {
        foreach (Func<Task> step in Steps)
        {
            await step();
        }
    }

    private async Task MoveTopicsToTreeAsync()
    {
        if (topics is not null && !await nodes.AreCompleteAsync())
        {
            await topics.RunAsync();
        }
    }

    // Commit 07b5af1 recorded the issued producer ids only in a znode that users can delete, after which the ids would be issued again.
    private async Task CopyProducerIdBlockAsync()
    {
        ZNodeReply block = await RequestAsync(new GetDataOperation(BrokerPaths.ProducerIdBlock));
        if (ProducerIdBlock.TryRead(block.Data) is not null && !(await RequestAsync(new ExistsOperation(BrokerPaths.ProducerIdCopy))).IsOk)
        {
            await RequestAsync(new CreateOperation(BrokerPaths.ProducerIdCopy, block.Data, AclEntry.ReadOnly, MayExist: true));
        }
    }

    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, operation);
        return reply.IsOk || reply.Error == ZNodeError.NoNode
            ? reply
            : throw new TreeRefusedException($"The znodes of an earlier release could not be migrated: {reply.Error}: {reply.Message}");
    }
}
