using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

public sealed class BrokerDirectoryTests
{
    [Fact]
    public async Task ABrokerWhoseSessionExpires_IsListed_WhileItIsAMember()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        (NodeId cutOff, NodeId other, var members) = (new(2), new(3), new TrioMembership(new NodeId(1)));
        members.Set([new(cutOff, default), new(other, default)]);
        var working = new WorkingNodes(members, silo.Services.GetRequiredService<MonotonicClock>());
        using BrokerDirectory brokers = ActivatorUtilities.CreateInstance<BrokerDirectory>(silo.Services, members, working);
        await RegisterAsync(cutOff);

        await silo.MustAsync(new DeleteOperation(BrokerPaths.Of(cutOff)), ZNodeCaller.Service);
        await RegisterAsync(other);

        Assert.Equal(9092, brokers.Find(cutOff)?.Port);
        members.Set([new(other, default)]);
        Assert.Null(brokers.Find(cutOff));

        async Task RegisterAsync(NodeId node)
        {
            byte[] data = BrokerNode.Write(new("127.0.0.1", [new("PLAINTEXT", "PLAINTEXT", "127.0.0.1:9092")], null), nowMs: 0);
            await silo.MustAsync(new CreateOperation(BrokerPaths.Of(node), data, AclEntry.ReadOnly), ZNodeCaller.Service);
            await Poll.UntilAsync(() => brokers.Find(node) is not null);
        }
    }
}
