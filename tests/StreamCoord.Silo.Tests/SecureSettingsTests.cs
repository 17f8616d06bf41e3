using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;
using StreamCoord.Silo.Securing;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests;

public sealed class SecureSettingsTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("--StreamCoord:Http:Security=Plaintext", "must be Ssl")]
    [InlineData("--StreamCoord:Authorization:ReportOnly=true", "must be false")]
    [InlineData("--StreamCoord:Kafka:Security=Ssl", "needs TLS and a login")]
    [InlineData("--StreamCoord:Kafka:Listeners=SASL_SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0", "needs TLS and a login")]
    [InlineData("--cluster=a,b,c", "streamcoord security init")]
    public void WhatWouldStayOpen_OrSplitACluster_IsRefused(string option, string reason) =>
        Assert.Contains(reason, Assert.Throws<StartRefusedException>(() => Read(option)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("Kafka:Endpoint=192.0.2.1:1")]
    [InlineData("Kafka:Listeners=PLAINTEXT://127.0.0.1:1,SASL_PLAINTEXT://192.0.2.1:1")]
    [InlineData("ZooKeeper:Endpoint=0.0.0.0:1")]
    [InlineData("Http:Endpoint=192.0.2.1:1")]
    [InlineData("Schemas:Endpoint=[::]:1")]
    [InlineData("Orleans:SiloEndpoint=192.0.2.1:1")]
    [InlineData("Orleans:GatewayEndpoint=0.0.0.0:1")]
    [InlineData("Cluster:Endpoint=192.0.2.1:1")]
    public void EveryListener_OutsideLoopback_NeedsAChoice(string option)
    {
        string[] options = [$"--StreamCoord:{option}", "--StreamCoord:Http:AllowedHosts=silo.example"];

        StartRefusedException refusal = Assert.Throws<StartRefusedException>(() => Choose(options));

        Assert.Matches(@":1, .* Add --secure .* add --secure=false\.", refusal.Message);
        Assert.False(Choose([.. options, "--secure=false"]).IsEnabled);
    }

    [Fact]
    public void Unchanged_AllowsAnOpenListener_ButOpensNoSecuredDirectory()
    {
        string[] options = ["--StreamCoord:ZooKeeper:Endpoint=0.0.0.0:1", "--StreamCoord:Security:Enabled=unchanged"];
        Assert.False(Choose(options).IsEnabled);

        File.WriteAllText(_directory.Combine("secured"), "");

        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(CommandLine.Parse(["--data", _directory.Path, .. options]))
            .Build();
        StartRefusedException refusal = Assert.Throws<StartRefusedException>(() => SecureSettings.Apply(configuration));
        Assert.Contains("was secured", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void AClusterOnLoopback_NeedsNoChoice() =>
        Assert.False(Choose("--cluster=localhost:7001,localhost:7002", "--StreamCoord:Cluster:Endpoint=[::1]:7001").IsEnabled);

    [Theory]
    [InlineData("--secure=", "Use --secure or --secure=false.")]
    [InlineData("--StreamCoord:Security:Enabled=", "expected true or false")]
    public void AnEmptyChoice_IsRefused(string option, string reason) =>
        Assert.Contains(reason, Assert.Throws<StartRefusedException>(() => Choose(option)).Message, StringComparison.Ordinal);

    [Fact]
    public void TheAdministrator_IsAddedOnlyWithoutSuperUsers_AndKeepsItsPassword()
    {
        string password = Read().KafkaUsers["admin"];

        Assert.Equal([password, "b"], Read("--StreamCoord:Kafka:SaslUsers=a:b").KafkaUsers.Values);
        Assert.Empty(Read("--StreamCoord:Authorization:SuperUsers=User:root").KafkaUsers);
        Assert.Equal("(hidden)", Read().Given["Kafka:SaslUsers"]);
    }

    [Fact]
    public async Task TheOwnCertificate_HasTheAdvertisedNames_AndIsRenewed()
    {
        SiloOptionsSet options = Read(
            "--StreamCoord:Kafka:AdvertisedEndpoint=kafka.example:9092",
            "--StreamCoord:Security:Hosts=lb.example"
        );
        var time = new FakeTimeProvider(TimeProvider.System.GetUtcNow());
        using TlsCertificates certificates = await TlsCertificates.OpenAsync(
            options.Tls,
            options.Secure.ListHosts(options),
            time,
            NullLogger.Instance
        );
        X509Certificate2 first = certificates.Current;

        time.Advance(TimeSpan.FromDays(61));
        await Poll.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return certificates.Current.NotAfter >= first.NotAfter.AddDays(60);
        });

        Assert.All(["kafka.example", "lb.example", "127.0.0.1"], host => Assert.True(certificates.Current.MatchesHostname(host)));
        Assert.Equal(first.Issuer, certificates.Current.Issuer);
    }

    private static SecureSettings Choose(params string[] options)
    {
        SiloOptionsSet silo = SiloOptionsSet.Read(new ConfigurationBuilder().AddInMemoryCollection(CommandLine.Parse(options)).Build());
        silo.Secure.RequireChoice(silo.Listeners, silo.Cluster);
        return silo.Secure;
    }

    private SiloOptionsSet Read(params string[] options)
    {
        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(CommandLine.Parse(["--secure", "--data", _directory.Path, .. options]))
            .Build();
        SecureSettings.Apply(configuration);
        return SiloOptionsSet.Read(configuration);
    }
}
