using System.Net;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>Moves replicas and leaders as an operator would, through the grain interfaces.</summary>
internal static class Leaders
{
    /// <summary>Starts a host with an Orleans client of the first silo.</summary>
    public static async Task<IHost> ConnectAsync(TestCluster cluster)
    {
        string clusterId = (await cluster.FindClusterPathAsync()).Split('/')[^1];
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(orleans =>
            orleans
                .UseStaticClustering(IPEndPoint.Parse(cluster.Nodes[0].Gateway!))
                .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (clusterId, "streamcoord"))
        );
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>Reassigns a partition, and waits until its replicas are in sync.</summary>
    public static async Task AssignAsync(this ITopicGrain topic, int partition, NodeId[] replicas)
    {
        await Poll.ForAsync(() => topic.MoveReplicas(partition, replicas, keepsFactor: false), reply => reply.Error == ErrorCode.None);
        await Poll.ForAsync(
            () => DescribeAsync(topic, partition),
            now => !now.IsMoving && now.Replicas.SequenceEqual(replicas) && now.InSyncReplicas.Count == replicas.Length
        );
    }

    /// <summary>Reassigns a partition, and waits until the first replica leads.</summary>
    public static async Task ElectAsync(this ITopicGrain topic, int partition, NodeId[] replicas)
    {
        await topic.AssignAsync(partition, replicas);
        await Poll.UntilAsync(async () =>
        {
            await topic.ElectPreferredLeader(partition);
            return (await DescribeAsync(topic, partition)).Leader == replicas[0];
        });
    }

    private static async Task<PartitionAssignment> DescribeAsync(ITopicGrain topic, int partition) =>
        (await topic.Describe()).Topic!.Partitions[partition];
}
