using StreamCoord.ClientMetrics;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Figures;
using StreamCoord.Grains.Tables;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Schemas.Registry;
using StreamCoord.Security;
using StreamCoord.Tables;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Hosting;

/// <summary>What a host gives to the <see cref="BrokerFeatures"/>: its stores, and each feature's options. Immutable.</summary>
internal sealed record BrokerSetup(
    IClusterStore Store,
    DirectoryBirth Birth,
    LocalTables LocalTables,
    KerberosInitiatorFactory KerberosInitiators
)
{
    /// <summary>Null without tiered storage.</summary>
    public TierSetup? Tier { get; init; }

    /// <summary>Null unless backups are scheduled.</summary>
    public BackupSettings? Backups { get; init; }

    /// <summary>The backup that the data directory was restored from, or null.</summary>
    public BackupManifest? Restored { get; init; }

    public TopicOptions Topics { get; init; } = new();

    public DelegationOptions Delegation { get; init; } = new();

    public SchemaOptions Schemas { get; init; } = new();

    public GroupOptions Groups { get; init; } = new();

    public TableOptions Tables { get; init; } = new();

    public FigureOptions Figures { get; init; } = new(KeepsHistory: true);

    public ClientMetricsOptions ClientMetrics { get; init; } = new();

    public BalanceOptions Balance { get; init; } = new();

    public TransactionOptions Transactions { get; init; } = new();
}
