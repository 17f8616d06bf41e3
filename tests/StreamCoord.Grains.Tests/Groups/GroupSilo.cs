using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Problems;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Tests.Groups;

/// <summary>Starts and inspects a silo with topics, transactions and one group coordinator.</summary>
internal static class GroupSilo
{
    public static Task<TreeSilo> StartAsync(Action<ISiloBuilder>? extend = null) =>
        TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Silo = silo =>
                {
                    silo.AddBrokers()
                        .AddGroups(
                            new GroupOptions
                            {
                                InitialRebalanceDelayMs = 0,
                                OffsetsPartitions = 1,
                                LoadWaitMs = 60_000,
                            }
                        )
                        .AddTransactions(new TransactionOptions { StatePartitions = 1 });
                    extend?.Invoke(silo);
                },
            }
        );

    public static async Task<TopicId> CreateTopicAsync(this TreeSilo silo, string name, params (string Name, string Value)[] configs)
    {
        TopicReply reply = await silo.Grains.GetGrain<ITopicGrain>(name).Create(new(1, null, configs.ToDictionary(), ValidateOnly: false));
        Assert.True(reply.Error == ErrorCode.None, reply.Message);
        return reply.Topic!.TopicId;
    }

    public static async Task DeleteTopicAsync(this TreeSilo silo, string name) =>
        Assert.Equal(ErrorCode.None, (await silo.Grains.GetGrain<ITopicGrain>(name).Delete()).Error);

    public static async Task<PartitionReplica> FindReplicaAsync(this TreeSilo silo, TopicId topicId) =>
        (await silo.Services.GetRequiredService<ReplicaRegistry>().FindAsync(topicId, 0))!;

    public static ClusterProblem[] FindProblems(this TreeSilo silo, string kind) =>
        [
            .. silo
                .Services.GetServices<IProblemSource>()
                .SelectMany(source => source.Problems)
                .Where(problem => problem.Kind.Name.EndsWith(kind, StringComparison.Ordinal)),
        ];
}
