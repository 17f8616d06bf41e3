using StreamCoord.Grains.Startup;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Adds transactions to a silo.</summary>
internal static class TransactionHosting
{
    /// <summary>The topic id of <c>__transaction_state</c> in every cluster.</summary>
    public static readonly TopicId TransactionStateId = new(new Guid("74786e73-7461-4000-8000-000000000001"));

    /// <summary>Registers the transaction services and the state topic. Requires topics, partitions and groups.</summary>
    public static ISiloBuilder AddTransactions(this ISiloBuilder silo, TransactionOptions options)
    {
        new TransactionsFeature().AddServices(silo.Services, new BrokerSetup(options));
        return silo;
    }
}
