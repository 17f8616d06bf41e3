using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Storage;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Security;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Connections;
using StreamCoord.Silo.Data;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Owns what a silo opens before its services are built: the data directory, the cluster store and the certificates. Dispose it after them.
/// </summary>
internal sealed class SiloResources : IAsyncDisposable
{
    private readonly ILoggerFactory _logging;

    // Each is null until it is opened, or if this kind of cluster has none.
    private DataDirectory? _directory;
    private Database? _database;
    private NodeLock? _node;
    private QuorumEntry? _quorum;

    private SiloResources(SiloOptionsSet options, ILoggerFactory logging) => (Options, _logging) = (options, logging);

    public SiloOptionsSet Options { get; }

    public ClusterIdentity Identity => new(Directory.Identity.ClusterId, Options.Node.NodeId, Directory.Identity.Replica.Incarnation);

    public DataDirectory Directory => _directory!;

    public IClusterStore Store { get; private set; } = null!;

    public TreePreload Tree { get; private set; } = null!;

    /// <summary>The data directory's view of the shared leadership table; null for a standalone silo.</summary>
    public KnownLeadership? Known { get; private set; }

    public EncryptionSetup Encryption { get; private set; } = null!;

    /// <summary>Null without a tier.</summary>
    public TierSetup? Tier { get; private set; }

    /// <summary>Null unless the data directory was restored from a backup.</summary>
    public BackupManifest? Restored { get; private set; }

    /// <summary>Null without TLS.</summary>
    public TlsCertificates? Certificates { get; private set; }

    /// <summary>The key that signs login cookies; null without authorization.</summary>
    public byte[]? SigningSecret { get; private set; }

    /// <summary>Opens everything. A silo of a quorum waits here for the other voters.</summary>
    /// <exception cref="StartRefusedException">The silo cannot start with this configuration.</exception>
    /// <exception cref="DatabaseException">The database is unusable.</exception>
    public static async Task<SiloResources> OpenAsync(SiloOptionsSet options, ILoggerFactory logging, CancellationToken cancellationToken)
    {
        PackageVersions.Check();
        options.CheckRanges();
        options.Secure.RequireChoice(options.Listeners, options.Cluster);
        ILogger starting = logging.CreateLogger(nameof(StreamCoord));
        var resources = new SiloResources(options, logging);
        try
        {
            if (options.Tls.HasCertificate)
            {
                resources.Certificates = await TlsCertificates.OpenAsync(
                    options.Tls,
                    options.Tls.CertificatePath is null ? options.Secure.ListHosts(options) : [],
                    TimeProvider.System,
                    logging.CreateLogger<TlsCertificates>()
                );
            }
            // The checks before the lock is taken give advice that would harm a running silo.
            DirectoryLock.RequireFree(options.Node.DataDirectory);
            resources.Encryption = KeyFile.Open(options.KeyFilePath);
            resources.Tier = await TierEntry.EnterAsync(
                options.Tier,
                options.Node.DataDirectory,
                hasKeys: resources.Encryption.Keys.Keys.Count > 0,
                cancellationToken
            );
            resources.Restored = FindRestored(options, starting);
            var wait = new StartupWait(starting, isFirstStart: !DataDirectory.HasIdentity(options.Node), cancellationToken);
            await (options.Cluster.UsesQuorum ? resources.EnterQuorumAsync(wait) : resources.EnterDatabaseAsync(wait));
            resources.SigningSecret = options.Authorization.Enabled ? await resources.Store.AgreeOnLoginSecretAsync() : null;
            return resources;
        }
        catch
        {
            await using (resources)
            {
                // A member that has failed also fails the request in flight, but without the cause.
                await (resources._quorum?.RefuseIfFailedAsync() ?? Task.CompletedTask);
            }
            throw;
        }
    }

    /// <summary>Calls <paramref name="stop"/>, on any thread, if the quorum's member fails. The silo cannot run without it.</summary>
    public void OnFailure(Action<Exception> stop) => _ = StopOnFailureAsync(stop);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        using (_directory)
        using (Certificates)
        await using (_database)
        await using (_node)
        await using (_quorum)
        {
            // After a refused start, the read may still be using the directory, which the caller may delete next.
            await (Tree?.TakeAsync() ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (Known?.DisposeAsync() ?? default);
        }
    }

    // Scheduled backups need the manifest to tell this cluster from the original. Without them, a damaged one is no reason to stay down.
    private static BackupManifest? FindRestored(SiloOptionsSet options, ILogger logger)
    {
        try
        {
            return RestoredBackup.FindManifest(options.Node.DataDirectory);
        }
        catch (DatabaseException failure) when (options.Backup is null)
        {
            logger.IgnoresManifest(failure.Message);
            return null;
        }
    }

    private async Task StopOnFailureAsync(Action<Exception> stop)
    {
        if (Store is QuorumClusterStore quorum)
        {
            stop(await quorum.Member.Failure);
        }
    }

    // A new directory is opened only when the cluster id is known.
    private DataDirectory OpenDirectory(string? clusterId)
    {
        if (_directory is null)
        {
            _directory = DataDirectory.Open(Options.Node, Options.Cluster, clusterId, TimeProvider.System);
            Options.Secure.Mark(_directory);
            Tree = TreePreload.Begin(_directory.Path);
            // Reports a port in use before the silo registers with the cluster.
            Endpoints.Choose(Options.Listeners);
        }
        return _directory;
    }

    private QuorumEntry OpenQuorum(StartupWait wait)
    {
        SiloStreamSecurity? security = Options.Orleans.OfQuorum is { HasTls: true, ClusterSecret: { } secret } settings
            ? new SiloStreamSecurity(
                settings,
                Certificates!,
                new SiloProof(ClusterSecret.Of(secret), TimeProvider.System, _logging.CreateLogger<SiloProof>())
            )
            : null;
        return _quorum = new QuorumEntry(Options, OpenDirectory, security, wait, _logging);
    }

    private async Task EnterQuorumAsync(StartupWait wait)
    {
        QuorumEntry entry = OpenQuorum(wait);
        await entry.JoinAsync();
        var store = new QuorumClusterStore(entry.Member) { VotersMin = Options.Cluster.Voters };
        Known = await entry.WatchRecoveryAsync(cancel => ClusterEntry.EnterAsync(Store = store, Directory, null, _logging, cancel));
        await store.Membership.DeclareDeadAsync(Options.Node.NodeId);
    }

    private async Task EnterDatabaseAsync(StartupWait wait)
    {
        RestoredBackup? restored = RestoredBackup.Find(Options.Node.DataDirectory);
        OpenDirectory(await ClusterEntry.AgreeOnClusterIdAsync(Options, restored, _logging));
        if (Options.Cluster.ConnectionString is { } connectionString)
        {
            _database = await Database.OpenServerAsync(connectionString);
            await DatabaseUpgrade.FollowAsync(_database, Directory.Path);
            if (Directory.HasQuorum)
            {
                await QuorumMoves.ToDatabaseAsync(OpenQuorum(wait), Directory, _database, Options.Cluster, wait);
            }
            _node = await NodeLock.TakeAsync(_database, Options.Node.NodeId, TimeProvider.System, _logging.CreateLogger<NodeLock>());
        }
        else
        {
            ClusterEntry.RefuseClusterDirectory(Directory);
            _database = await Database.OpenEmbeddedAsync(Directory.DatabasePath);
        }
        Known = await ClusterEntry.EnterAsync(Store = new SqlClusterStore(_database), Directory, restored, _logging);
        await (_node?.DeclareEarlierProcessesDeadAsync(Identity.ClusterId) ?? Task.CompletedTask);
    }
}
