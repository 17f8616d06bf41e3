using System.Net;
using System.Net.NetworkInformation;
using StreamCoord.Coordination.Acls;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Grains.Backups;
using StreamCoord.Log.Storage;
using StreamCoord.Problems;
using StreamCoord.Silo.Data;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Securing;

/// <summary>Turns <c>--secure</c> and the <see cref="SecurityFiles"/> into the options that they stand for.</summary>
internal sealed class SecureSettings
{
    public const string Key = "Security:Enabled";
    public const string DirectoryKey = "Security:Directory";

    private const string MarkerName = "secured";
    private const string UsersKey = "Kafka:SaslUsers";
    private const string SuperUsersKey = "Authorization:SuperUsers";

    private static readonly (string Key, string Value)[] Required =
    [
        ("Http:Security", "Ssl"),
        ("Http:RequiresLogin", "true"),
        ("ZooKeeper:Security", "Ssl"),
        ("ZooKeeper:RequiresLogin", "true"),
        ("Orleans:Security", "Ssl"),
        ("Authorization:Enabled", "true"),
        ("Authorization:AllowIfNoAcl", "false"),
        ("Authorization:ProtectsMetadata", "true"),
        ("Authorization:ReportOnly", "false"),
    ];

    private bool _isGiven;

    // Compose and Aspire must choose for their containers' listeners on every start. With false, a user who once forgets the overlay that
    // secures the silo would open its data. This value allows the listeners, but not that.
    private bool _isUnchanged;

    /// <summary>
    /// <c>Security:Enabled</c>: whether every port needs TLS and a login (<c>--secure</c>); must be set for a listener outside loopback.
    /// Every request then needs an ACL too.
    /// </summary>
    /// <value>False.</value>
    public bool IsEnabled { get; private init; }

    /// <summary>
    /// <c>Security:Directory</c>: the files of <c>streamcoord security init</c>. They supply the certificate, the cluster secret and an
    /// administrator, unless other options do.
    /// </summary>
    /// <value>With Security:Enabled, security in the data directory.</value>
    public SecurityFiles? Files { get; private init; }

    /// <summary><c>Security:Hosts</c>: further names for the certificate that the silo makes, such as a load balancer's.</summary>
    /// <value>None.</value>
    public IReadOnlyList<string> Hosts { get; private init; } = [];

    private bool MayUseSecuredData => _isGiven && !_isUnchanged;

    public static SecureSettings Read(SettingsReader settings)
    {
        string? choice = settings.Text(Key, "false", accepted: "true, false or unchanged");
        bool isUnchanged = string.Equals(choice, "unchanged", StringComparison.OrdinalIgnoreCase);
        return new()
        {
            IsEnabled = !isUnchanged && settings.Flag(Key, false),
            _isUnchanged = isUnchanged,
            _isGiven = settings.Given.ContainsKey(Key),
            Files = settings.Place(DirectoryKey, accepted: "a directory") is { } path
                ? new SecurityFiles(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)))
                : null,
            Hosts = (settings.Text("Security:Hosts", accepted: "names or addresses, separated by commas") ?? "").Split(
                ',',
                StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
            ),
        };
    }

    /// <summary>Completes a configuration before it is read. A single silo creates its files the first time.</summary>
    /// <param name="configuration">The configuration to change.</param>
    /// <param name="ownsOrleans">False inside an app's silo, whose ports the app secures.</param>
    public static void Apply(IConfiguration configuration, bool ownsOrleans = true)
    {
        var settings = new SettingsReader(configuration);
        (IConfigurationSection section, string data) = (
            configuration.GetSection(OptionNames.Root),
            NodeOptions.Read(settings).DataDirectory
        );
        if (DataDirectory.Contains(data, MarkerName) && !Read(settings).MayUseSecuredData)
        {
            throw RefuseOpening($"The data directory '{data}' was secured");
        }
        if (Read(settings).IsEnabled)
        {
            foreach ((string key, string value) in Required.Where(each => ownsOrleans || each.Key != "Orleans:Security"))
            {
                section[key] =
                    section[key] is { Length: > 0 } given && !given.Equals(value, StringComparison.OrdinalIgnoreCase)
                        ? throw SettingsReader.Refuse(key, given, $"with --secure it must be {value}; remove it")
                        : value;
            }
            section["Kafka:Security"] ??= nameof(ListenerSecurity.SaslSsl);
            // The others show paths or the silo's environment, and no word takes a login.
            section["ZooKeeper:FourLetterWords"] ??= "ruok,srvr,isro";
            section[DirectoryKey] = settings.Place(DirectoryKey) ?? Path.Combine(data, SecurityFiles.DefaultName);
        }
        if (Read(settings).Files is not { } files)
        {
            return;
        }
        try
        {
            Supply(files, settings, section, ownsOrleans);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StartRefusedException(
                $"The security files in '{files.Root}' cannot be used: {failure.Message} "
                    + $"Restore them, or correct StreamCoord:{DirectoryKey}."
            );
        }
    }

    /// <summary>Refuses a Kafka listener that would stay open.</summary>
    public void Check(ListenerOptions listeners, TlsSettings tls)
    {
        if (
            IsEnabled
            && listeners.Kafka.FirstOrDefault(each =>
                (each.Security, tls.ClientAuth)
                    is not ((ListenerSecurity.SaslSsl, _) or (ListenerSecurity.Ssl, ClientCertificates.Required))
            )
                is { } open
        )
        {
            throw new StartRefusedException(
                $"The Kafka listener on {open.Endpoint} uses {open.Security.Name()}, but --secure needs TLS and a login. "
                    + "Use SASL_SSL, or SSL with StreamCoord:Kafka:ClientAuth=Required."
            );
        }
    }

    /// <summary>Refuses a listener that other machines can reach, unless the operator has chosen whether to secure the silo.</summary>
    public void RequireChoice(ListenerOptions listeners, ClusterSettings cluster)
    {
        IEnumerable<IPEndPoint> endpoints = listeners.All.Select(each => each.Endpoint).Append(cluster.Endpoint).OfType<IPEndPoint>();
        if (!_isGiven && endpoints.FirstOrDefault(each => !IPAddress.IsLoopback(each.Address)) is { } reachable)
        {
            throw new StartRefusedException(
                $"The silo would listen on {reachable}, which other machines can reach. Add --secure to require TLS and a login. "
                    + "If you trust that network, or secure each port with its own options, add --secure=false. "
                    + $"In a configuration, set {Key} to true or false."
            );
        }
    }

    /// <summary>Records whether a directory is secured, before any port opens.</summary>
    public void Mark(DataDirectory directory)
    {
        if (!MayUseSecuredData && RestoredBackup.Find(directory.Path)?.Manifest.Secured == true)
        {
            throw RefuseOpening($"The backup in '{directory.Path}' is of a secured cluster");
        }
        string marker = Path.Combine(directory.Path, MarkerName);
        if (!IsEnabled)
        {
            new PhysicalDisk().Delete(marker);
        }
        else if (!DiskPaths.Exists(marker))
        {
            AtomicFile.Write(marker, "This directory starts only with --secure.\n"u8);
        }
    }

    /// <summary>Every name by which clients may reach this silo.</summary>
    public string[] ListHosts(SiloOptionsSet options)
    {
        ListenerOptions listeners = options.Listeners;
        IEnumerable<IPAddress> addresses = listeners.All.Any(each => ListenerOptions.IsWildcard(each.Endpoint))
            ? NetworkInterface
                .GetAllNetworkInterfaces()
                .SelectMany(each => each.GetIPProperties().UnicastAddresses, (_, own) => own.Address)
            : listeners.All.Select(each => each.Endpoint.Address);
        string?[] advertised =
        [
            listeners.HttpAdvertised,
            listeners.ZooKeeperAdvertised,
            .. listeners.Kafka.Select(each => each.Advertised),
        ];
        string[] known =
        [
            "localhost",
            "127.0.0.1",
            "::1",
            Dns.GetHostName(),
            .. addresses.Select(address => $"{address}"),
            .. advertised.Select(each => Uri.TryCreate($"tcp://{each}", UriKind.Absolute, out Uri? uri) ? uri.IdnHost : ""),
            .. options.Cluster.Nodes.Select(node => node.Host),
        ];
        return [.. known.Where(host => Uri.CheckHostName(host) != UriHostNameType.Unknown).Union(Hosts)];
    }

    private static StartRefusedException RefuseOpening(string cause) =>
        new(
            $"{cause}, and this start would open it. Add --secure, or set Security:Enabled to true. "
                + "To open it on purpose, add --secure=false. After a 'helm rollback', run 'helm upgrade --no-hooks' with "
                + "'--set secure=true' or '--set secure=false'."
        );

    private static void Supply(SecurityFiles files, SettingsReader settings, IConfigurationSection section, bool ownsOrleans)
    {
        bool isStandalone = ClusterSettings.Read(settings).IsStandalone;
        bool usesSecret = ownsOrleans || settings.Choice(OrleansSettings.QuorumKey, OrleansSecurity.Plaintext) != OrleansSecurity.Plaintext;
        bool needsSecret = !isStandalone && usesSecret && settings.Text("Orleans:ClusterSecret") is null;
        bool needsAdministrator = settings.Text(SuperUsersKey) is null;
        if ((needsSecret || needsAdministrator || settings.Text("Tls:CertificatePath") is null) && !DiskPaths.Exists(files.Root))
        {
            string data = NodeOptions.Read(settings).DataDirectory;
            bool namesOldFiles =
                DiskPaths.Exists(Path.Combine(data, RestoredBackup.FileName))
                && files.Root != Path.Combine(data, SecurityFiles.DefaultName);
            // A new CA would lock out all clients, and the files may only be on a volume that is not mounted.
            if (!isStandalone || namesOldFiles || DiskPaths.Exists(Path.Combine(data, MarkerName)))
            {
                throw new StartRefusedException(
                    $"There are no security files in '{files.Root}'. Set StreamCoord:{DirectoryKey} to their directory. "
                        + $"To make new ones, run 'streamcoord security init {ProblemKind.Escape(files.Root)}' once, "
                        + "and give every silo a copy."
                );
            }
            files.Create(TimeProvider.System.GetUtcNow());
        }
        if (needsSecret)
        {
            section["Orleans:ClusterSecret"] = SecurityFiles.ReadSecret(files.ClusterSecret);
        }
        if (needsAdministrator)
        {
            section[SuperUsersKey] = $"User:{SecurityFiles.Administrator}";
        }
        if (needsAdministrator && !UserList.Read(settings, UsersKey).ContainsKey(SecurityFiles.Administrator))
        {
            string secret = SecurityFiles.ReadSecret(files.Password);
            section["ZooKeeper:SuperDigest"] ??= AuthSchemes.DigestOf($"{SecurityFiles.Administrator}:{secret}");
            string password = string.Concat(secret.Select(each => $"\\{each}"));
            section[UsersKey] = $"{SecurityFiles.Administrator}:{password}{(settings.Text(UsersKey) is { } others ? $",{others}" : "")}";
        }
    }
}
