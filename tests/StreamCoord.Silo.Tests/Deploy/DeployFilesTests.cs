using System.Net;
using Microsoft.Extensions.Configuration;
using StreamCoord.Silo.Options;
using StreamCoord.Silo.Securing;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Deploy;

/// <summary>Checks that every option set in deploy/ exists and has a valid value.</summary>
public sealed class DeployFilesTests
{
    private const string Compose = "deploy/compose/compose.yaml";
    private const string StatefulSet = "deploy/kubernetes/statefulset.yaml";

    [Fact]
    public void TheSystemdUnit_StartsAfterNetworkMounts() =>
        Assert.Matches(
            @"(?m)^After=.*\bremote-fs\.target\b",
            File.ReadAllText(RepositoryFiles.PathOf("deploy/systemd/streamcoord.service"))
        );

    [Fact]
    public void Compose_StartsThreeSilosOfOneCluster()
    {
        YamlFile compose = YamlFile.Read(Compose)[0];
        IReadOnlyList<SiloOptionsSet> silos =
        [
            .. compose["services"]
                .Children.Where(service => service.Name.StartsWith("silo", StringComparison.Ordinal))
                .Select(service => Read(service.Value["environment"].Texts)),
        ];

        AssertCluster(silos);
        Assert.All(silos, silo => Assert.Equal(["INTERNAL", "EXTERNAL"], silo.Listeners.Kafka.Select(listener => listener.Name)));
        Assert.All(silos, silo => Assert.Equal($"localhost:{silo.Listeners.Kafka[1].Endpoint.Port}", silo.Listeners.Kafka[1].Advertised));
    }

    [Fact]
    public void Compose_WithTheOverlay_UsesPostgreSql()
    {
        var environment = new Dictionary<string, string>(YamlFile.Read(Compose)[0]["services"]["silo2"]["environment"].Texts);
        foreach ((string key, string value) in YamlFile.Read("deploy/compose/postgresql.yaml")[0]["services"]["silo2"]["environment"].Texts)
        {
            environment[key] = value;
        }

        Assert.True(Read(environment).Cluster is { UsesQuorum: false, IsStandalone: false });
    }

    [Fact]
    public void Compose_WithTheSecureOverlay_NeedsOnlyTheFilesOfInit()
    {
        using var directory = new TemporaryDirectory();
        new SecurityFiles(directory.Combine("security")).Create(TimeProvider.System.GetUtcNow());
        IConfiguration configuration = Configure(YamlFile.Read(Compose)[0]["services"]["silo2"]["environment"].Texts);
        foreach (
            (string key, string? value) in Configure(
                    YamlFile.Read("deploy/compose/secure.yaml")[0]["services"]["silo2"]["environment"].Texts
                )
                .AsEnumerable()
        )
        {
            configuration[key] = value?.Replace("/secrets", directory.Path, StringComparison.Ordinal);
        }

        SecureSettings.Apply(configuration);

        SiloOptionsSet silo = SiloOptionsSet.Read(configuration);
        Assert.True(silo is { Secure.IsEnabled: true, Orleans.ClusterSecret: not null });
        Assert.Contains("silo2", silo.Secure.ListHosts(silo));
    }

    [Fact]
    public void Kubernetes_StartsThreeSilosOfOneCluster()
    {
        IReadOnlyList<SiloOptionsSet> silos = [.. Enumerable.Range(0, 3).Select(ordinal => Read(EnvironmentOf(ordinal)))];

        AssertCluster(silos);
        Assert.Equal([new NodeId(0), new NodeId(1), new NodeId(2)], silos.Select(silo => silo.Node.NodeId));
        Assert.Equal("streamcoord-2.streamcoord-silos.here.svc:9092", silos[2].Listeners.Kafka[0].Advertised);
        ListenerOptions listeners = silos[0].Listeners;
        YamlFile pod = YamlFile.Read(StatefulSet)[0]["spec"]["template"]["spec"];
        Assert.Equal(
            new[]
            {
                listeners.Kafka[0].Endpoint,
                listeners.ZooKeeper,
                listeners.Http,
                listeners.Silo,
                listeners.Gateway,
                silos[0].Cluster.Endpoint!,
            }.Select(endpoint => $"{endpoint.Port}"),
            pod["containers"][0]["ports"].Items.Select(port => port["containerPort"].Text)
        );
    }

    [Fact]
    public void Kubernetes_WithTheExternalOverlay_ReachesEachSiloUnderItsOwnName()
    {
        const string Overlay = "deploy/kubernetes-external";
        ILookup<string, YamlFile> added = YamlFile
            .Read($"{Overlay}/statefulset.yaml")[0]
            .Items.Concat(YamlFile.Read($"{Overlay}/network.yaml")[0].Items)
            .ToLookup(patch => patch["path"].Text, patch => patch["value"]);
        YamlFile port = Assert.Single(added["/spec/template/spec/containers/0/ports/-"]);
        IReadOnlyList<YamlFile> services = YamlFile.Read($"{Overlay}/services.yaml");

        Assert.Equal(port["name"].Text, Assert.Single(added["/spec/ingress/0/ports/-"])["port"].Text);
        Assert.Null(YamlFile.Read("deploy/kubernetes/network.yaml")[0]["spec"]["ingress"][0].Find("from"));
        foreach (int ordinal in Enumerable.Range(0, 3))
        {
            IReadOnlyList<KafkaListenerOptions> listeners = Read(
                EnvironmentOf(ordinal, added["/spec/template/spec/containers/0/env/-"])
            ).Listeners.Kafka;
            YamlFile service = services[ordinal]["spec"];
            Assert.Equal($"streamcoord-{ordinal}.streamcoord-silos.here.svc:9092", listeners[0].Advertised);
            Assert.Equal($"streamcoord-{ordinal}.kafka.example:{service["ports"][0]["port"].Text}", listeners[1].Advertised);
            Assert.Equal($"streamcoord-{ordinal}", service["selector"]["statefulset.kubernetes.io/pod-name"].Text);
            Assert.Equal(port["name"].Text, service["ports"][0]["targetPort"].Text);
            Assert.Equal(port["containerPort"].Text, $"{listeners[1].Endpoint.Port}");
        }
    }

    [Fact]
    public void Kubernetes_AppliesEveryScriptOfTheDatabase() =>
        Assert.Equal(
            Directory.GetFiles(RepositoryFiles.PathOf("db/postgresql"), "*.sql").Select(Path.GetFileName).Order(StringComparer.Ordinal),
            YamlFile.Read("db/postgresql/kustomization.yaml")[0]["configMapGenerator"][0]["files"].Items.Select(file => file.Text)
        );

    [Fact]
    public void Kubernetes_BuildsEveryManifest() =>
        Assert.Equal(
            Directory
                .GetFiles(RepositoryFiles.PathOf("deploy/kubernetes"), "*.yaml")
                .Select(Path.GetFileName)
                .Where(name => name != "kustomization.yaml")
                .Order(StringComparer.Ordinal),
            YamlFile
                .Read("deploy/kubernetes/kustomization.yaml")[0]["resources"]
                .Items.Select(resource => resource.Text)
                .Where(name => name.EndsWith(".yaml", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );

    private static void AssertCluster(IReadOnlyList<SiloOptionsSet> silos)
    {
        Assert.Equal(3, silos.Select(silo => silo.Node.NodeId).Distinct().Count());
        Assert.Equal(3, silos.Select(silo => silo.Listeners.Silo).Distinct().Count());
        Assert.Equal(3, silos.Select(silo => silo.Listeners.Kafka[0].Advertised).Distinct().Count());
        Assert.All(silos, silo => Assert.Equal((true, 3), (silo.Cluster.UsesQuorum, silo.Cluster.InitialVoters)));
        Assert.All(silos, silo => Assert.Equal(3, silo.Topics.DefaultReplicationFactor));
        Assert.All(silos, silo => Assert.Equal(IPAddress.Any, silo.Listeners.Http.Address));
    }

    private static SiloOptionsSet Read(IEnumerable<KeyValuePair<string, string>> environment)
    {
        SiloOptionsSet silo = SiloOptionsSet.Read(Configure(environment));
        silo.Secure.RequireChoice(silo.Listeners, silo.Cluster);
        return silo;
    }

    private static IConfiguration Configure(IEnumerable<KeyValuePair<string, string>> environment) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(
                environment.Select(variable =>
                    KeyValuePair.Create(variable.Key.Replace("__", ":", StringComparison.Ordinal), (string?)variable.Value)
                )
            )
            .Build();

    /// <summary>Resolves a pod's environment as the kubelet does.</summary>
    private static Dictionary<string, string> EnvironmentOf(int ordinal, params IEnumerable<YamlFile> appended)
    {
        var environment = new Dictionary<string, string>(YamlFile.Read("deploy/kubernetes/config.yaml")[0]["data"].Texts);
        foreach (
            YamlFile variable in YamlFile.Read(StatefulSet)[0]["spec"]["template"]["spec"]["containers"][0]["env"].Items.Concat(appended)
        )
        {
            string value = variable.Find("value")?.Text
                ?? (
                    variable["valueFrom"].Find("fieldRef")?["fieldPath"].Text switch
                    {
                        "metadata.name" => $"streamcoord-{ordinal}",
                        "metadata.namespace" => "here",
                        "metadata.labels['apps.kubernetes.io/pod-index']" => $"{ordinal}",
                        "status.podIP" => $"10.0.0.{ordinal + 1}",
                        var other => throw new InvalidOperationException($"What is {other} of a pod?"),
                    }
                );
            environment[variable["name"].Text] = environment.Aggregate(value, (text, known) =>
                text.Replace($"$({known.Key})", known.Value, StringComparison.Ordinal)
            );
        }
        return environment;
    }
}
