using System.Collections.Concurrent;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>
/// A source and a target for tests that run one after the other. The source also has listeners with a login and with TLS.
/// </summary>
[CollectionDefinition]
public sealed class TwoSites : IAsyncLifetime, ICollectionFixture<TwoSites>
{
    public const string Password = "s3cret-of-the-source";

    internal TemporaryDirectory Files { get; } = new();

    internal ConcurrentQueue<string> TargetLog { get; } = new();

    internal Site Source { get; private set; } = null!;

    internal Site Target { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        using var authority = new TestAuthority();
        await File.WriteAllTextAsync(Files.Combine("ca.pem"), authority.Pem);
        authority.Issue("CN=silo", Files.Combine("silo.pem"), Files.Combine("silo.key")).Dispose();
        var source = new StreamCoordServerOptions
        {
            Settings =
            {
                ["Kafka:Listeners"] = "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,SASL_SSL://127.0.0.1:0,SSL://127.0.0.1:0",
                ["Kafka:SaslUsers"] = $"copier:{Password}",
                ["Kafka:ClientAuth"] = "Required",
                ["Tls:CertificatePath"] = Files.Combine("silo.pem"),
                ["Tls:KeyPath"] = Files.Combine("silo.key"),
                ["Tls:ClientCaPath"] = Files.Combine("ca.pem"),
                ["Topics:Defaults"] = "log.retention.hours=1000",
            },
        };
        (Source, Target) = (await Site.StartAsync(source), await Site.StartAsync(new() { Log = TargetLog.Enqueue }));
    }

    public async ValueTask DisposeAsync()
    {
        await Target.DisposeAsync();
        await Source.DisposeAsync();
        Files.Dispose();
    }

    internal async Task<string> FindListenerAsync(string name) =>
        (await Source.RunAsync("znodes get /brokers/ids/1")).Split($"\"{name}://")[1].Split('"')[0];
}
