using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Coordinates transactions, and issues producer ids. Requires groups.</summary>
internal sealed class TransactionsFeature : IFeature
{
    /// <summary>Kafka's <c>transaction.state.log.segment.bytes</c>.</summary>
    private const int SegmentBytes = 100 * 1024 * 1024;

    public object ReadOptions(IOptionReader reader) => reader.Bind(new TransactionOptions());

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        TransactionOptions options = setup.OptionsOf<TransactionOptions>();
        services.AddSingleton(options);
        services.AddSingleton(
            new InternalTopicDefinition(
                CoordinatorTopics.TransactionState,
                TransactionHosting.TransactionStateId,
                options.StatePartitions,
                new Dictionary<string, string>
                {
                    [TopicConfigs.CleanupPolicy] = "compact",
                    [TopicConfigs.MaxMessageBytes] = Text(CoordinatorLog.BatchBytesMax),
                    [TopicConfigs.SegmentBytes] = Text(SegmentBytes),
                }
            )
        );
        services.AddSingleton<IProducerIds, ProducerIds>();
        services.AddSingleton<TransactionMarkers>().AddSingleton<DeletedTopicMarkers>();
        services.AddSingleton<DeferredMarkers>();
        services.AddSingleton<INamedTopicState>(provider => provider.GetRequiredService<DeferredMarkers>());
        services.AddSingleton<TransactionVotes>();
        services.AddParticipant<TransactionPartitions>();
        services.AddParticipant<TransactionMaintenance>();
        services.AddParticipant<OrphanedTransactions>();

        static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
    }
}
