using StreamCoord.Cli.Tests;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.Conformance.Tests.Kafka.Apache;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Conformance.Tests.Securing;

/// <summary>Starts with <c>--secure</c>, and gives real clients what <c>streamcoord connect</c> prints.</summary>
public sealed class SecureStartTests : IDisposable
{
    private const string Secure = "--StreamCoord:Security:Enabled=true";
    private const string Password = """a"b\c $(d);e'""";

    private readonly TemporaryDirectory _directory = new();

    private string Data => _directory.Combine("data");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task ThreeCommands_ConnectAClient_AndTheDirectoryOpensOnlyOnPurpose()
    {
        await using (ITestSilo silo = await StartWithUserAsync())
        {
            await ClientProgram.RunAsync(["hello"], "kcat", "-F", await SaveSettingsAsync("librdkafka"), "-P", "-t", "orders");
            Assert.Contains(
                "\"orders\"",
                string.Concat(await ClientProgram.RunAsync([], "bash", await SaveSettingsAsync("kcat"))),
                StringComparison.Ordinal
            );
            Assert.Contains("Every port needs TLS and a login.", (await RunAsync("security check")).Lines);
            Assert.Contains("allows nothing yet", (await RunAsync("roles assign writr billing")).Error, StringComparison.Ordinal);
            Assert.All(Directory.GetFiles(Path.Combine(Data, "security")).Append(Path.Combine(Data, "profile.json")), file =>
            {
                Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
                Assert.DoesNotContain(File.ReadAllText(file).Trim(), silo.Output, StringComparison.Ordinal);
            });
        }

        Exception refusal = await Assert.ThrowsAsync<StreamCoordStartException>(() => InProcessSilo.StartAsync(Data));
        Assert.Contains("was secured", refusal.Message, StringComparison.Ordinal);

        await using ITestSilo opened = await InProcessSilo.StartAsync(
            Data,
            "--StreamCoord:Security:Enabled=false",
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:AllowIfNoAcl=true"
        );
        Assert.Equal(1, (await Tool.RunAsync(["security", "check", "--url", $"{opened.Http.BaseAddress}"])).Code);
        Assert.Contains(
            "open ports: kafka, zookeeper, http, dotnet, silo",
            (await Tool.RunAsync(["problems", "--url", $"{opened.Http.BaseAddress}"])).Out,
            StringComparison.Ordinal
        );
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ARestoredBackup_StartsOnlySecured()
    {
        string archive = _directory.Combine("backup.tar");
        await using (await StartWithUserAsync())
        {
            await RunAsync($"cluster backup {archive}");
        }
        Directory.Delete(Data, recursive: true);
        Assert.Contains(
            "--secure",
            (await Tool.RunAsync(["backups", "restore", archive, "--data", Data])).Done().Out,
            StringComparison.Ordinal
        );

        for (int attempt = 0; attempt < 2; attempt++)
        {
            Exception refusal = await Assert.ThrowsAsync<StreamCoordStartException>(() => InProcessSilo.StartAsync(Data));
            Assert.Contains("is of a secured cluster", refusal.Message, StringComparison.Ordinal);
        }

        await Assert.ThrowsAsync<StreamCoordStartException>(() =>
            InProcessSilo.StartAsync(Data, Secure, $"--StreamCoord:Security:Directory={_directory.Combine("mistyped")}")
        );
        await using ITestSilo restored = await InProcessSilo.StartAsync(Data, Secure);
        await ClientProgram.RunAsync(["hello"], "kcat", "-F", await SaveSettingsAsync("librdkafka"), "-P", "-t", "orders");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task JavasProducer_TakesItsSettings()
    {
        KafkaDistribution kafka = KafkaDistribution.Find();
        await using ITestSilo silo = await StartWithUserAsync();

        await ProduceWithJavaAsync(kafka, silo, await SaveSettingsAsync("java"));

        Assert.Equal(
            ["java"],
            await ClientProgram.RunAsync([], "kcat", "-F", await SaveSettingsAsync("librdkafka"), "-C", "-t", "orders", "-e")
        );
    }

    /// <summary>Java's producer opens a second connection, on which it tries to resume its TLS session.</summary>
    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(2, true, "TLSv1.3")]
    [InlineData(2, false, "TLSv1.2")]
    [InlineData(1, false, "TLSv1.3")]
    [InlineData(0, true, "TLSv1.2")]
    public async Task ACompanysChain_LetsJavaAndLibrdkafkaIn(int trustedDepth, bool isRsa, string version)
    {
        KafkaDistribution kafka = KafkaDistribution.Find();
        TestChain root = TestChain.SelfSigned("CN=Root"),
            issuing = root.Issue("CN=Issuing", isAuthority: true, isRsa);
        TestChain server = issuing.Issue("CN=silo", isRsa: isRsa),
            app = issuing.Issue("CN=app, SERIALNUMBER=12", isRsa: isRsa);
        (string authority, string own) = (Save("root.pem", root.Pem), Save("app.pem", app.ChainPem + app.KeyPem));
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            Data,
            Secure,
            "--StreamCoord:Kafka:Security=Ssl",
            "--StreamCoord:Kafka:ClientAuth=Required",
            $"--StreamCoord:Tls:CertificatePath={Save("silo.pem", server.ChainPem + server.KeyPem)}",
            $"--StreamCoord:Tls:ClientCaPath={Save("clients.pem", new[] { app, issuing, root }[trustedDepth].Pem)}"
        );
        await RunAsync("acls add --principal CN=app,2.5.4.5=#13023132 --operation all --topic orders");

        await ProduceWithJavaAsync(
            kafka,
            silo,
            Save(
                "java",
                $"""
                security.protocol=SSL
                ssl.enabled.protocols={version}
                ssl.truststore.type=PEM
                ssl.truststore.location={authority}
                ssl.keystore.type=PEM
                ssl.keystore.location={own}
                """
            )
        );

        string settings = Save(
            "kcat",
            $"security.protocol=SSL\nssl.ca.location={authority}\nssl.certificate.location={own}\nssl.key.location={own}\n"
        );
        Assert.Equal(["java"], await ClientProgram.RunAsync([], "kcat", "-b", silo.Kafka, "-F", settings, "-C", "-t", "orders", "-e"));
    }

    private Task<string[]> ProduceWithJavaAsync(KafkaDistribution kafka, ITestSilo silo, string settings) =>
        ClientProgram.RunAsync(
            ["java"],
            "env",
            kafka.Command(
                _directory.Path,
                "kafka-console-producer",
                "--bootstrap-server",
                silo.Kafka,
                "--command-config",
                settings,
                "--topic",
                "orders"
            )
        );

    private async Task<ITestSilo> StartWithUserAsync()
    {
        ITestSilo silo = await InProcessSilo.StartAsync(Data, Secure);
        await RunAsync("users set billing");
        await RunAsync("roles assign writer billing");
        await RunAsync("roles assign reader billing");
        return silo;
    }

    private async Task<ToolResult> RunAsync(string line) =>
        (await Tool.RunAsync([.. line.Split(' '), "--profile", Path.Combine(Data, "profile.json")], Password)).Done();

    private async Task<string> SaveSettingsAsync(string client) =>
        Save(client, (await RunAsync($"connect billing --for {client} --with-password")).Out);

    private string Save(string name, string text)
    {
        File.WriteAllText(_directory.Combine(name), text);
        return _directory.Combine(name);
    }
}
