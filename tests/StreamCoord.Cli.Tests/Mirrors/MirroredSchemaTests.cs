using StreamCoord.Cli.Tests.Undo;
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

    [Theory]
    [InlineData("own", "\"string\"")]
    [InlineData("own", "\"int\"")]
    [InlineData("payments", "\"string\"")]
    public async Task AResync_KeepsSchemasThatTheSourceLacks_UntilTheyAreDeleted(string topic, string schema)
    {
        await using Site old = await Site.StartAsync();
        await using Site here = await Site.StartAsync();
        await old.RunAsync("schemas register payments-value --type avro", "\"int\"");
        await old.RunAsync("produce payments --value-schema latest", "7");
        await here.RunAsync($"schemas register {topic}-value --type avro", schema);
        await here.RunAsync($"mirror create old --kafka {old.Kafka}");

        Assert.Contains($"lacks schemas of '{topic}-value'", await here.RefusalOfAsync($"mirror resync old --yes {MirrorTest.Patient}"));
        Assert.Contains(
            "It waits for the topic '_schemas'",
            await here.RefusalOfAsync($"mirror resync old --topic payments --yes {MirrorTest.Patient}")
        );

        Assert.Null(await here.Server.Client.Topics.FindAsync("payments", MirrorTest.Stop));
        await here.RunAsync($"schemas delete {topic}-value");
        await here.RunAsync($"schemas delete {topic}-value --permanent --yes");
        await here.RunAsync($"mirror resync old --yes {MirrorTest.Patient}");
        await here.RunAsync($"mirror sync old {MirrorTest.Patient}");
        Assert.Equal("7", (await here.RunAsync("consume payments --from-beginning -n 1 --value-format schema")).Trim());
    }

    [Fact]
    public async Task ASchemaThatIsNamedAfterNoTopic_IsKept_OnlyWhileATopicHereIsNotMirrored()
    {
        await using Site old = await Site.StartAsync();
        await using Site here = await Site.StartAsync();
        await old.RunAsync("schemas register payments-value --type avro", "\"int\"");
        await here.RunAsync("schemas register payments-value --type avro", "\"int\"");
        await here.RunAsync("schemas register shop.Refund --type avro", "\"long\"");
        await here.RunAsync("topics create own --config streamcoord.undo.ms=3600000");
        await here.WriteAsync("own", "a");
        await here.RunAsync($"mirror create old --kafka {old.Kafka}");

        Assert.Contains("lacks schemas of 'shop.Refund'", await here.RefusalOfAsync($"mirror resync old --yes {MirrorTest.Patient}"));

        await here.RunAsync("topics delete own --yes");
        Assert.Contains("lacks schemas of 'shop.Refund'", await here.RefusalOfAsync($"mirror resync old --yes {MirrorTest.Patient}"));

        await here.UndoAsync("own", "--purge --yes");
        await here.RunAsync($"mirror resync old --yes {MirrorTest.Patient}");
        await Poll.ForAsync(() => here.RunAsync("schemas list"), listed => !listed.Contains("shop.Refund"));
    }

    [Fact]
    public async Task AfterAFailover_TheOldClusterFollows_ThoughItsLastSchemaWasNeverCopied()
    {
        await using Site east = await Site.StartAsync();
        await using Site west = await Site.StartAsync();
        await east.RunAsync("schemas register local-value --type avro", "\"string\"");
        await east.RunAsync("schemas register payments-value --type avro", "\"int\"");
        await east.RunAsync("produce payments --value-schema latest", "7");
        await west.RunAsync($"mirror create east --kafka {east.Kafka}");
        await west.RunAsync($"mirror sync east {MirrorTest.Patient}");
        await west.RunAsync($"mirror failover east --yes {MirrorTest.Patient}");
        await west.RunAsync("mirror delete east");
        await east.RunAsync("schemas register payments-key --type avro", "\"long\"");
        await west.RunAsync("schemas register refunds-value --type avro", "\"double\"");

        await east.RunAsync($"mirror create west --kafka {west.Kafka}");
        await east.RunAsync($"mirror resync west --yes {MirrorTest.Patient}");
        await east.RunAsync($"mirror sync west {MirrorTest.Patient}");

        string subjects = await Poll.ForAsync(() => east.RunAsync("schemas list"), listed => listed.Contains("refunds-value"));
        Assert.Contains("local-value", subjects);
        Assert.DoesNotContain("payments-key", subjects);
    }
}
