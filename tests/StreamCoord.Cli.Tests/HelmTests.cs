using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using k8s.Models;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cli.Tests;

/// <summary>Renders deploy/helm, and runs silos and the scaling job with the rendered settings.</summary>
public sealed partial class HelmTests : IAsyncDisposable
{
    private const string Prefix = "StreamCoord__";

    private readonly LocalCluster _cluster = new();
    private readonly PostgreSqlServer _database = new();

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _database.DisposeAsync();
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheDefaults_GiveASecuredCluster_ThatShrinksSafely()
    {
        HelmRelease release = await HelmRelease.RenderAsync(
            _cluster.PathOf("chart"),
            "options.Balance:IntervalMs=500",
            "options.Balance:DiskPercentMax=100",
            "options.Balance:BytesPerSecond=50000000"
        );
        V1PodSpec job = release.Scaler;
        Dictionary<string, string> tool = release.EnvironmentOf(job, 0);
        string trust = $"--cacert {tool["STREAMCOORD_CACERT"]}";
        string login = $"{trust} --user {tool["STREAMCOORD_USER"]}";
        // Pods start in any order. Here the one that will leave is among the first, so it has a vote and a replica of the tree.
        await Task.WhenAll(StartAsync(release, 1, ordinal: 0), StartAsync(release, 2, ordinal: 1), StartAsync(release, 3, ordinal: 3));
        await StartAsync(release, 4, ordinal: 2);
        await Poll.ForAsync(
            () => _cluster.RunAsync(1, $"cluster status {login}"),
            status => status.Out.Contains("zone-2", StringComparison.Ordinal)
        );
        Assert.NotEqual(ExitCodes.Done, (await _cluster.RunAsync(1, $"topics create orders {trust}")).Code);
        Assert.NotEqual(ExitCodes.Done, (await _cluster.RunAsync(1, $"znodes create /app {trust}")).Code);
        (await _cluster.RunAsync(1, $"znodes create /app {login}")).Done();
        (await _cluster.RunAsync(1, $"topics create orders --partitions 4 {login}")).Done();
        (await _cluster.RunAsync(1, $"produce orders {login}", "kept\n")).Done();
        Assert.Contains("Fewer than three", (await _cluster.RunAsync(1, $"cluster scale 2 {login}")).Error, StringComparison.Ordinal);

        ToolResult scaled = await _cluster.RunAsync(1, $"{string.Join(' ', job.Containers[0].Args)} {login}");

        Assert.Equal(["These silos can be stopped: 3."], scaled.Done().Lines);
        // The three that stay must again survive the loss of one.
        await _cluster.StopAsync(3);
        await _cluster.StopAsync(2);
        await Poll.ForAsync(
            () => _cluster.RunAsync(1, $"topics create after --if-not-exists {login}"),
            result => result.Code == ExitCodes.Done
        );
        await Poll.ForAsync(
            () => _cluster.RunAsync(1, $"consume orders --from-beginning --exit {login}"),
            result => result.Lines is ["kept"]
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task EveryOption_Renders_AndASiloAcceptsIt()
    {
        HelmRelease release = await HelmRelease.RenderAsync(
            _cluster.PathOf("chart"),
            "replicas=5",
            "external.domain=kafka.example",
            "serviceMonitor.enabled=true",
            "serviceMonitor.existingSecret=scraper",
            "secure=true",
            "postgresql.existingSecret=database",
            "backup.schedule=0 3 1 1 *",
            "backup.existingClaim=backups"
        );
        await _cluster.UseDatabaseAsync(_database);
        _cluster.Settings.Remove("Cluster:ConnectionString", out string? database);
        release.Objects.Add(
            new V1Secret
            {
                Metadata = new() { Name = "database" },
                Data = new Dictionary<string, byte[]> { ["connection-string"] = Encoding.UTF8.GetBytes(database!) },
            }
        );

        await StartAsync(release, 1, ordinal: 4);

        Assert.EndsWith(
            "EXTERNAL://demo-4.kafka.example:9094",
            release.EnvironmentOf(release.Silo, 4)[$"{Prefix}Kafka__AdvertisedListeners"],
            StringComparison.Ordinal
        );
        V1Service[] services = [.. release.Objects.OfType<V1Service>()];
        Assert.Equal(
            Enumerable.Range(0, 5).Select(i => $"demo-{i}"),
            services.Where(each => each.Spec.Type == "LoadBalancer").Select(each => each.Spec.Selector.Single().Value)
        );
        IEnumerable<string> ports = release.Silo.Containers[0].Ports.Select(port => port.Name);
        Assert.Empty(services.SelectMany(each => each.Spec.Ports).Select(port => port.Name).Except(ports));
        Assert.Equal(
            ports.Order(),
            release.One<V1NetworkPolicy>().Spec.Ingress.SelectMany(rule => rule.Ports).Select(port => port.Port.Value).Order()
        );
        Assert.Equal(
            release.One<V1StatefulSet>().Spec.Selector.MatchLabels,
            release.One<V1PodDisruptionBudget>().Spec.Selector.MatchLabels
        );
    }

    [Theory]
    [InlineData("replicas=3", "true")]
    [InlineData("secure=false", "false")]
    [InlineData("secure=null", "false")]
    public async Task TheSilos_AreSecure_UnlessTheValuesSayOtherwise(string value, string expected)
    {
        HelmRelease release = await HelmRelease.RenderAsync(_cluster.PathOf("chart"), value);

        Assert.Equal(expected, release.EnvironmentOf(release.Silo, 0)[$"{Prefix}Security__Enabled"]);
    }

    [Fact]
    public async Task Env_ReachesTheSilos()
    {
        const string Name = "OTEL_EXPORTER_OTLP_ENDPOINT";

        HelmRelease release = await HelmRelease.RenderAsync(
            _cluster.PathOf("chart"),
            $"env[0].name={Name}",
            "env[0].value=http://otel:4317"
        );

        Assert.Equal("http://otel:4317", release.EnvironmentOf(release.Silo, 0)[Name]);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task WithIPv6_TheSilosFormACluster()
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "This machine has no IPv6.");
        HelmRelease release = await HelmRelease.RenderAsync(_cluster.PathOf("chart"), "ipFamily=IPv6", "external.domain=kafka.example");
        Dictionary<string, string> pod = release.EnvironmentOf(release.Silo, 0, "fd00::1");
        Assert.Equal("[fd00::1]:11111", pod[$"{Prefix}Orleans__SiloEndpoint"]);
        Assert.Equal("[fd00::1]:11110", pod[$"{Prefix}Cluster__Endpoint"]);
        Assert.DoesNotContain(pod.Values, value => value.Contains("0.0.0.0", StringComparison.Ordinal));
        await using var cluster = new LocalCluster(IPAddress.IPv6Loopback);

        await Task.WhenAll(Enumerable.Range(0, 3).Select(ordinal => StartAsync(cluster, release, ordinal + 1, ordinal, "::1")));

        Dictionary<string, string> tool = release.EnvironmentOf(release.Scaler, 0);
        string login = $"--cacert {tool["STREAMCOORD_CACERT"]} --user {tool["STREAMCOORD_USER"]}";
        Assert.Equal("[::1]", cluster.Server(1).HttpAddress.Host);
        await Poll.ForAsync(() => cluster.RunAsync(1, $"produce orders {login}", "a\n"), result => result.Code == ExitCodes.Done);
    }

    [Fact]
    public async Task AKerberosConfiguration_IsMountedWhereTheLibraryReadsIt()
    {
        HelmRelease release = await HelmRelease.RenderAsync(_cluster.PathOf("chart"), "kerberos.existingConfigMap=realm");

        string volume = Assert.Single(release.Silo.Volumes, each => each.ConfigMap?.Name == "realm").Name;
        V1VolumeMount mount = release.Silo.Containers[0].VolumeMounts.Single(each => each.Name == volume);
        Assert.Equal(("/etc/krb5.conf", "krb5.conf"), (mount.MountPath, mount.SubPath));
    }

    [Fact]
    public async Task AKeytab_IsMountedWhereTheSiloReadsIt()
    {
        HelmRelease release = await HelmRelease.RenderAsync(_cluster.PathOf("chart"), "kerberos.existingSecret=keys");

        V1Container silo = release.Silo.Containers[0];
        string volume = Assert.Single(release.Silo.Volumes, each => each.Secret?.SecretName == "keys").Name;
        Assert.Equal(
            $"{silo.VolumeMounts.Single(mount => mount.Name == volume).MountPath}/keytab",
            silo.Env.Single(variable => variable.Name == "StreamCoord__Kerberos__KeytabPath").Value
        );
    }

    [Fact]
    public async Task AContainer_TheKeys_AndLabels_ReachThePods()
    {
        HelmRelease release = await HelmRelease.RenderAsync(
            _cluster.PathOf("chart"),
            "tier.bucket=azure://old/a",
            "backup.existingKeySecret=ring",
            "podLabels.team=data",
            @"podLabels.app\.kubernetes\.io/name=other"
        );
        release.Objects.Add(
            new V1Secret
            {
                Metadata = new() { Name = "ring" },
                Data = new Dictionary<string, byte[]> { ["keys"] = [.. "a key"u8] },
            }
        );

        Dictionary<string, string> environment = release.EnvironmentOf(release.Silo, 0);
        IDictionary<string, string> labels = release.One<V1StatefulSet>().Spec.Template.Metadata.Labels;

        Assert.Equal("azure://old/a", environment[$"{Prefix}Tier__Location"]);
        Assert.Equal("a key", await File.ReadAllTextAsync(environment[$"{Prefix}Backup__KeyFile"], TestContext.Current.CancellationToken));
        Assert.Equal(("data", "streamcoord"), (labels["team"], labels["app.kubernetes.io/name"]));
    }

    [Fact]
    public async Task ATier_AlsoTakesTheBackups()
    {
        HelmRelease release = await HelmRelease.RenderAsync(_cluster.PathOf("chart"), "tier.bucket=s3://old/a", "backup.schedule=@hourly");

        Assert.All(["Tier__Location", "Backup__Target"], key =>
            Assert.Equal("s3://old/a", release.EnvironmentOf(release.Silo, 0)[Prefix + key])
        );
    }

    [Theory]
    [InlineData("replicas=2", "replicas")]
    [InlineData("ipFamily=6", "ipFamily")]
    [InlineData("replica=5", "replica")]
    [InlineData("backup.schedule=0 3 * * *", "backup.bucket")]
    public async Task WrongValues_AreRefused(string value, string named) =>
        Assert.Contains(named, await HelmRelease.TryRenderAsync(_cluster.PathOf("chart"), value), StringComparison.Ordinal);

    [GeneratedRegex(@"(0\.0\.0\.0|127\.0\.0\.1|\[::1?\]):\d+")]
    private static partial Regex Listener();

    private Task StartAsync(HelmRelease release, int place, int ordinal) => StartAsync(_cluster, release, place, ordinal, "127.0.0.1");

    // Only the addresses differ from a pod's: free ports on loopback, and a list of the first three silos instead of their DNS name.
    private static Task StartAsync(LocalCluster cluster, HelmRelease release, int place, int ordinal, string address) =>
        cluster.StartAsync(
            place,
            TestContext.Current.CancellationToken,
            [
                .. from variable in release.EnvironmentOf(release.Silo, ordinal, address)
                where variable.Key.StartsWith(Prefix, StringComparison.Ordinal)
                let key = variable.Key[Prefix.Length..].Replace("__", ":", StringComparison.Ordinal)
                where key is not ("Cluster:Nodes" or "Cluster:Endpoint" or "Http:AdvertisedEndpoint")
                select (key, Listener().Replace(variable.Value, $"{new IPEndPoint(IPAddress.Parse(address), 0)}")),
            ]
        );
}
