using StreamCoord.Server;

namespace StreamCoord.Testing.Tests;

public sealed class TableLibraryTests
{
    [Fact, RunsIn(TestTier.Soak)]
    public async Task WithoutThePackagesOfTables_ATableIsRefused_AndTheMessageNamesThem()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using var server = await StreamCoordServer.StartAsync(cancellationToken: stop);
        Dictionary<string, string> configs = new() { ["streamcoord.table"] = "append" };

        var refusal = await Assert.ThrowsAsync<Client.StreamCoordException>(() =>
            server.Client.Topics.CreateAsync("orders", configs: configs, cancellationToken: stop)
        );

        Assert.Contains("ParquetSharp and Apache.Avro", refusal.Message, StringComparison.Ordinal);
    }
}
