using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Silo.Data;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Owns what a silo opens before its services are built: the data directory, the database and the certificates. Dispose it after them.
/// </summary>
internal sealed class SiloResources : IAsyncDisposable
{
    // Null for a standalone silo.
    private NodeLock? _node;

    private SiloResources(SiloOptionsSet options, DataDirectory directory, TreePreload tree, Database database)
    {
        (Options, Directory, Tree, Database) = (options, directory, tree, database);
        Identity = new ClusterIdentity(directory.Identity.ClusterId, options.Node.NodeId, directory.Identity.Replica.Incarnation);
    }

    public SiloOptionsSet Options { get; }

    public ClusterIdentity Identity { get; }

    public DataDirectory Directory { get; }

    public Database Database { get; }

    public TreePreload Tree { get; }

    /// <summary>The data directory's view of the shared leadership table; null for a standalone silo.</summary>
    public KnownLeadership? Known { get; private set; }

    /// <summary>Null without TLS.</summary>
    public TlsCertificates? Certificates { get; private set; }

    /// <summary>The key that signs login cookies; null without authorization.</summary>
    public byte[]? SigningSecret { get; private set; }

    /// <exception cref="StartRefusedException">The silo cannot start with this configuration.</exception>
    /// <exception cref="DatabaseException">The database is unusable.</exception>
    public static async Task<SiloResources> OpenAsync(SiloOptionsSet options, ILoggerFactory logging)
    {
        PackageVersions.Check();
        RestoredBackup? restored = RestoredBackup.Find(options.Node.DataDirectory);
        ILogger starting = logging.CreateLogger(nameof(StreamCoord));
        foreach (string misplaced in options.Misplaced)
        {
            starting.Ignores(misplaced);
        }
        string? clusterId = await ClusterEntry.AgreeOnClusterIdAsync(options, restored, logging);
        var directory = DataDirectory.Open(options.Node, options.Cluster, clusterId, TimeProvider.System);
        SiloResources? resources = null;
        try
        {
            TreePreload tree = TreePreload.Begin(directory.Path);
            // Reports a port in use before the silo registers with the cluster.
            Endpoints.Choose(options.Listeners);
            Database database = options.Cluster.ConnectionString is { } connectionString
                ? await Database.OpenServerAsync(connectionString)
                : await Database.OpenEmbeddedAsync(directory.DatabasePath);
            resources = new SiloResources(options, directory, tree, database);
            await resources.EnterAsync(restored, logging);
            return resources;
        }
        catch
        {
            await (resources?.DisposeAsync() ?? default);
            directory.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using (Directory)
        await using (Database)
        await using (_node)
        await using (Known)
        {
            Certificates?.Dispose();
        }
    }

    private async Task EnterAsync(RestoredBackup? restored, ILoggerFactory logging)
    {
        if (Options.Cluster.ConnectionString is not null)
        {
            _node = await NodeLock.TakeAsync(Database, Options.Node.NodeId, TimeProvider.System, logging.CreateLogger<NodeLock>());
        }
        Known = await ClusterEntry.EnterAsync(Database, Directory, _node, restored, logging);
        SigningSecret = Options.Authorization.Enabled ? await LoginSecret.AgreeAsync(Database) : null;
        if (Options.Tls.CertificatePath is not null)
        {
            Certificates = await TlsCertificates.OpenAsync(Options.Tls, TimeProvider.System, logging.CreateLogger<TlsCertificates>());
        }
    }
}
