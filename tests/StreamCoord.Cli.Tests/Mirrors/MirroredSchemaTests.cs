using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

public sealed class MirroredSchemaTests
{
    [Fact]
    public async Task RecordsWhoseSchemaIdsAreTakenHere_AreNotCopied_UntilTheSchemasAreExcluded()
    {
        await using Site old = await Site.StartAsync();
        await using Site here = await Site.StartAsync();
        await old.RunAsync("schemas register payments-value --type avro", "\"int\"");
        await old.RunAsync("produce payments --value-schema latest", "7");
        await here.RunAsync("schemas register own-value --type avro", "\"string\"");

        await here.RunAsync($"mirror create old --kafka {old.Kafka}");

        await Poll.ForAsync(() => here.TryAsync("mirror status old"), status => status.Out.Contains("It waits for the topic '_schemas'"));
        Assert.Null(await here.Server.Client.Topics.FindAsync("payments", MirrorTest.Stop));
        await here.RunAsync("mirror alter old --exclude _schemas");
        await here.RunAsync($"mirror sync old {MirrorTest.Patient}");
        Assert.StartsWith("0:", await here.ReadAsync("payments"));
    }
}
