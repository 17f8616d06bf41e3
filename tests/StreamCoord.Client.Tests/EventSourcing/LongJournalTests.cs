using System.Text;
using System.Text.Json;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.EventSourcing;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Client.Tests.EventSourcing;

/// <summary>Tests snapshots and the upgrades of events.</summary>
public sealed class LongJournalTests : IAsyncLifetime
{
    private const string Snapshots = "notes-journal-snapshots";

    private readonly InsideSilo _silo = new() { Configure = silo => silo.AddStreamCoordEventSourcing("notes", options =>
            {
                (options.AddEvent<Noted>().Topic, options.SnapshotEvents) = ("notes", 3);
                options
                    .AddUpgrade("Counted", (Counted old) => new Said($"{old.Number}"))
                    .AddUpgrade("Said", (Said old) => new Noted(old.Words));
                options.ReadUnknown = _ => new Noted("?");
                options.KeyOf = _ => "key";
            }) };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _silo.InitializeAsync();

    public ValueTask DisposeAsync() => _silo.DisposeAsync();

    [Fact]
    public async Task AnActivation_ReplaysOnlyWhatFollowsItsSnapshot_WhichCanBeDiscarded()
    {
        await Activate().Note("a", "b", "c");
        await AwaitSnapshotAsync("abc");
        await Activate().Note("d");

        Assert.Equal((1, "abcd"), await ReplayAsync());
        Assert.Equal("bcd", await Activate().Retrieve(1, 4));

        await _silo.Client.Topics.DeleteAsync(Snapshots, Stop);
        Assert.Equal((4, "abcd"), await ReplayAsync());
        await AwaitSnapshotAsync("abcd");
        Assert.Equal((0, "abcd"), await ReplayAsync());

        await Activate().Clear();
        Assert.Equal("e", await Activate().Note("e"));
        Assert.Equal("e", await Activate().Retrieve(0, 1));
    }

    [Fact]
    public async Task ASnapshotOfAnotherHistoryOrCode_OrADamagedOne_IsIgnored()
    {
        await Activate().Note("a", "b", "c");
        ConsumedRecord saved = await AwaitSnapshotAsync("abc");
        (string place, string code) = (saved.HeaderText("streamcoord.snapshot.place")!, saved.HeaderText("streamcoord.snapshot.code")!);
        (string Value, string Place, string Code)[] wrong =
        [
            ("[]", place.Replace("\"identity\":\"", "\"identity\":\"other"), code),
            ("[]", place.Replace("\"last\":2", "\"last\":99"), code),
            ("[]", place, "other"),
            ("[", place, code),
        ];

        foreach (var each in wrong)
        {
            await WriteAsync(Snapshots, each.Value, ("streamcoord.snapshot.place", each.Place), ("streamcoord.snapshot.code", each.Code));
            Assert.Equal((3, "abc"), await ReplayAsync());
            await AwaitSnapshotAsync("abc");
        }
    }

    [Fact]
    public async Task OldEvents_AreUpgraded_AndARenamedPropertyIsAnError()
    {
        await Activate().Note("a");
        await WriteAsync("notes", """{"number":7}""", (EventHeaders.Type, "Counted"));
        await WriteAsync("notes", """{"words":"b","removed":1}""", (EventHeaders.Type, "Said"));
        await WriteAsync("notes", "{}", (EventHeaders.Type, "Counted"));
        Assert.Equal("a7b0", await Activate().Read(refreshes: false));

        await WriteAsync("notes", """{"words":"c"}""", (EventHeaders.Type, "Noted"));

        Assert.Contains("It has 'words' where Noted expects 'text'", (await Assert.ThrowsAsync<JournalException>(ReplayAsync)).Message);
        Assert.ThrowsAny<JsonException>(() =>
            new JsonEventSerializer().Deserialize("""{"a":[{"words":""}]}"""u8, typeof(Dictionary<string, Noted[]>))
        );
        var cycle = new EventSourcingOptions { Topic = "t" }
            .AddEvent<Noted>()
            .AddUpgrade("Said", (Said old) => old);
        Assert.Contains("which is not an event", cycle.Check());
    }

    private INotesGrain Activate() => _silo.Grains.GetGrain<INotesGrain>($"{Guid.NewGuid()}");

    private async Task<(int Applied, string State)> ReplayAsync()
    {
        INotesGrain grain = Activate();
        return (await grain.Applied(), await grain.Read(refreshes: false));
    }

    private async Task<ConsumedRecord> AwaitSnapshotAsync(string state)
    {
        await Poll.ForAsync(() => _silo.Client.Topics.FindAsync(Snapshots, Stop), topic => topic is not null);
        string json = JsonSerializer.Serialize(state.ToCharArray());
        return (
            await Poll.ForAsync(() => _silo.Client.Keys.ReadLatestAsync(Snapshots, "key", 0, Stop), last => last?.ValueText == json)
        )!.Value;
    }

    private async Task WriteAsync(string topic, string value, params (string Name, string Text)[] headers)
    {
        RecordHeader[] all = [.. headers.Select(header => new RecordHeader(header.Name, Encoding.UTF8.GetBytes(header.Text)))];
        await _silo.Client.SharedProducer.ProduceAsync(topic, OutgoingRecord.Of("key", value) with { Headers = all }, Stop);
    }

    public sealed record Counted(int Number);

    public sealed record Said(string Words);
}
