using StreamCoord.Cli.Tests;
using StreamCoord.Conformance.Tests.Reference;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kerberos;

/// <summary>Runs the tool against a real ZooKeeper that knows its clients by their tickets.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ZooKeeperImportTests
{
    [Fact]
    public async Task TheTool_ImportsAndCompares_WhatOnlyItsTicketMayRead()
    {
        using var realm = new Realm();
        using var directory = new TemporaryDirectory();
        await realm.StartAsync();
        await realm.LogInAsync("alice");
        string login = directory.Combine("server.conf");
        await File.WriteAllTextAsync(
            login,
            $$"""
            Server {
                com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true isInitiator=false
                keyTab="{{realm.Keytab}}" principal="zookeeper/127.0.0.1";
            };
            """,
            TestContext.Current.CancellationToken
        );
        await using ZooKeeperServer source = await ZooKeeperServer.StartAsync(
            tickTimeMs: 2_000,
            superDigest: "",
            $"-Djava.security.krb5.conf={realm.Configuration}",
            $"-Djava.security.auth.login.config={login}",
            "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
        );
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            directory.Combine("data"),
            $"--StreamCoord:Kerberos:KeytabPath={realm.Keytab}"
        );
        string script = Path.Combine(AppContext.BaseDirectory, "kerberos_clients.py");
        await realm.RunAsync("alice", "/usr/bin/python3", script, "zookeeper", source.Address, "/mine");
        string import = $"znodes import --from-zookeeper {source.Address} --path /mine --url {silo.Http.BaseAddress}";

        Assert.Contains("--zookeeper-kerberos", (await RunAsync("alice", import)).Error, StringComparison.Ordinal);
        Assert.Contains("Run kinit", (await RunAsync("nobody", $"{import} --zookeeper-kerberos")).Error, StringComparison.Ordinal);
        Assert.Contains(
            "refused the ticket",
            (await RunAsync("alice", $"{import} --zookeeper-service-name kafka")).Error,
            StringComparison.Ordinal
        );
        (await RunAsync("alice", $"{import} --zookeeper-kerberos")).Done();

        // This kind of import resets zxids and times, so those differ.
        ToolResult compared = await RunAsync(
            "alice",
            $"znodes compare {source.Address} {silo.ZooKeeper} --path /mine --zookeeper-kerberos"
        );
        Assert.Contains("Compared 1 znode", compared.Out, StringComparison.Ordinal);
        Assert.DoesNotMatch("cannot be read|ACL", compared.Out);

        Task<ToolResult> RunAsync(string principal, string line) =>
            Tool.RunProcessAsync(
                new(
                    "env",
                    [
                        .. realm.EnvironmentOf(principal),
                        "dotnet",
                        Path.Combine(AppContext.BaseDirectory, "streamcoord.dll"),
                        .. line.Split(' '),
                    ]
                ),
                TestContext.Current.CancellationToken
            );
    }
}
