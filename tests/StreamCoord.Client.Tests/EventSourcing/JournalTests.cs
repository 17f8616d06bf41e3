using System.Text;
using StreamCoord.Client.Producing;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.EventSourcing;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Client.Tests.EventSourcing;

/// <summary>Tests journaled grains inside a silo that intercepts partition calls.</summary>
public sealed class JournalTests : IAsyncLifetime
{
    private readonly InsideSilo _silo;

    // Runs once, before the next append reaches its partition.
    private Func<AppendRequest, Task>? _beforeAppend;

    public JournalTests() => _silo = new() { Configure = Configure };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _silo.InitializeAsync();

    public ValueTask DisposeAsync() => _silo.DisposeAsync();

    [Fact]
    public async Task TwoActivations_LoseAndRepeatNothing_WhateverResponsesGetLost()
    {
        (INotesGrain one, INotesGrain two) = (Notes("a#1"), Notes("a#2"));
        Assert.Equal("", await two.Read(refreshes: false));
        Assert.Equal("ab", await one.Note("a", "b"));
        Assert.False(await two.TryNote("x"));
        Assert.True(await two.TryNote("c"));
        await _silo.Client.Topics.SetPartitionCountAsync("notes", 7, Stop);
        Assert.Equal("abcd", await one.Note("d"));

        foreach (AppendFault fault in new[] { AppendFault.LostAnswer, AppendFault.LostRequest })
        {
            // The write timeout has passed at the second attempt, so the producer reports an unknown outcome.
            int last = _silo.Gate.Appends + 2;
            _silo.Gate.Faults = number => number <= last ? fault : AppendFault.None;
            Assert.True(await one.TryNote("e"));
        }
        Assert.NotEqual(0, await one.Issues());
        Assert.Equal("abcdee", await two.Read(refreshes: true));
        Assert.Equal("bcd", await Notes("a#3").Retrieve(1, 4));
        ConsumedRecord record = (await _silo.Client.Keys.ReadLatestAsync("notes", "a", cancellationToken: Stop))!.Value;
        Assert.Equal(
            ("""{"text":"e"}""", "Noted", "6"),
            (record.ValueText, record.HeaderText(EventHeaders.Type), record.HeaderText(EventHeaders.Version))
        );

        await one.Clear();
        Assert.Equal("f", await two.Note("f"));
        Assert.Equal("f", await Notes("a#4").Retrieve(0, 1));
    }

    [Fact]
    public async Task AWrongTopicOrRecord_FailsTheGrainWithItsCause_UntilItIsCorrected()
    {
        await _silo.CreateIndexedTopicAsync("notes", 3);
        await _silo.Client.Topics.AlterConfigsAsync("notes", [new ConfigChange(TopicConfigs.RetentionMs, "604800000")], Stop);
        await FailsAsync("a#1", "Set retention.ms=-1");
        await _silo.Client.Topics.AlterConfigsAsync("notes", [new ConfigChange(TopicConfigs.RetentionMs, "-1", ConfigOperation.Set)], Stop);
        await using Producer outside = _silo.Client.CreateProducer(new ProducerOptions { LingerMs = 0 });

        await WriteAsync(2, "Noted", """{"text":"o"}""");
        Assert.Equal("og", await Notes("a#2").Note("g"));
        await WriteAsync(0, "Noted", """{"text":"stray"}""");
        await FailsAsync("a#3", "partitions 0, 2");
        await WriteAsync(0, "", null);
        Assert.Equal("og", await Notes("a#4").Read(refreshes: false));
        await WriteAsync(2, "System.Version", "{}");
        await FailsAsync("a#2", "'System.Version' is not an event");

        async Task WriteAsync(int partition, string type, string? value) =>
            await outside.ProduceAsync(
                "notes",
                OutgoingRecord.Of("a", value) with
                {
                    Partition = partition,
                    Headers = new RecordHeader[] { new(EventHeaders.Type, Encoding.UTF8.GetBytes(type)) },
                },
                Stop
            );

        async Task FailsAsync(string grain, string cause) =>
            Assert.Contains(cause, (await Assert.ThrowsAsync<JournalException>(() => Notes(grain).Note("x"))).Message);
    }

    [Fact]
    public async Task AHistoryThatWasRepeatedReplacedOrDeleted_NeverGivesAWrongState()
    {
        Assert.Equal("ab", await Notes("a#1").Note("a", "b"));
        ConsumedRecord last = (await _silo.Client.Keys.ReadLatestAsync("notes", "a", cancellationToken: Stop))!.Value;
        string[] names = [EventHeaders.Type, EventHeaders.Version, EventHeaders.Id];
        await using (Producer outside = _silo.Client.CreateProducer())
        {
            RecordHeader[] headers = [.. names.Select(name => new RecordHeader(name, Encoding.UTF8.GetBytes(last.HeaderText(name)!)))];
            OutgoingRecord copy = OutgoingRecord.Of("a", last.ValueText) with { Headers = headers };
            await outside.ProduceAsync("notes", copy, last, Stop);
        }
        Assert.Equal("abc", await Notes("a#1").Note("c"));
        Assert.Equal("bc", await Notes("a#2").Retrieve(1, 3));

        // The new topic has another record of the key at each old offset.
        await _silo.Client.Topics.DeleteAsync("notes", Stop);
        Dictionary<string, string> configs = new() { [TopicConfigs.KeyIndex] = "true", [TopicConfigs.RetentionMs] = "-1" };
        await _silo.Client.Topics.CreateAsync("notes", 2, configs: configs, cancellationToken: Stop);
        Assert.Equal("vwxyz", await Notes("a#3").Note("v", "w", "x", "y", "z"));
        Assert.Contains("is gone or has changed", (await Assert.ThrowsAsync<JournalException>(() => Notes("a#1").Read(true))).Message);
        Assert.Equal("vwxyz", await Notes("a#1").Read(refreshes: false));

        await _silo.Client.Topics.DeleteRecordsAsync(last.Partition, new Offset(5), Stop);
        Assert.Contains("is gone or has changed", (await Assert.ThrowsAsync<JournalException>(() => Notes("a#1").Read(true))).Message);
        Assert.Contains("before offset 5", (await Assert.ThrowsAsync<JournalException>(() => Notes("a#4").Read(false))).Message);
    }

    [Fact]
    public async Task AGrainOfADeletedTopic_WritesNothingToItsSuccessor()
    {
        Assert.Equal("", await Notes("b").Read(refreshes: false));
        Assert.Equal("ab", await Notes("a#1").Note("a", "b"));
        await _silo.Client.Topics.DeleteAsync("notes", Stop);
        Dictionary<string, string> configs = new() { [TopicConfigs.KeyIndex] = "true", [TopicConfigs.RetentionMs] = "-1" };
        await _silo.Client.Topics.CreateAsync("notes", 2, configs: configs, cancellationToken: Stop);
        // The key's last record has the same offset in both topics.
        Assert.Equal("xy", await Notes("a#2").Note("x", "y"));

        Assert.Contains("is gone or has changed", (await Assert.ThrowsAsync<JournalException>(() => Notes("a#1").Note("c"))).Message);

        Assert.Equal("xy", await Notes("a#1").Read(refreshes: true));
        Assert.Equal("new", await Notes("b").Note("new"));
    }

    [Fact]
    public async Task AFirstEvent_FollowsAnotherWriter_ThatHasChosenAnotherPartitionMeanwhile()
    {
        Assert.Equal("", await Notes("a").Read(refreshes: false));
        await using Producer outside = _silo.Client.CreateProducer(new ProducerOptions { LingerMs = 0 });
        OutgoingRecord rival = OutgoingRecord.Of("a", """{"text":"o"}""") with
        {
            Partition = 1 - Partitioner.ForKey("a"u8, 2),
            Headers = new RecordHeader[] { new(EventHeaders.Type, "Noted"u8.ToArray()) },
        };
        _beforeAppend = async _ => await outside.ProduceAsync("notes", rival, Stop);

        Assert.Equal("ox", await Notes("a").Note("x"));
        Assert.Equal(rival.Partition, Assert.Single(await _silo.Client.Keys.FindAsync("notes", "a"u8.ToArray(), Stop)).Partition.Partition);
    }

    [Fact]
    public async Task AWrite_NamesTheRecordThatItFollows_SoThatAnotherAtItsOffsetIsAConflict()
    {
        await Notes("a").Note("a");
        ConsumedRecord first = (await _silo.Client.Keys.ReadLatestAsync("notes", "a", cancellationToken: Stop))!.Value;
        var sent = new TaskCompletionSource<AppendRequest>(TaskCreationOptions.RunContinuationsAsynchronously);
        _beforeAppend = request => Task.FromResult(sent.TrySetResult(request));
        await Notes("a").Note("b");
        Assert.Equal(first.TimestampMs, Assert.Single((await sent.Task).Origins!).TimestampMs);

        // After a rollback, a writer remembers a record with the offset of the key's last one, but another timestamp or value.
        ConsumedRecord last = (await _silo.Client.Keys.ReadLatestAsync("notes", "a", cancellationToken: Stop))!.Value;
        await using Producer outside = _silo.Client.CreateProducer();
        OutgoingRecord next = OutgoingRecord.Of("a", "{}") with { Partition = last.Partition.Partition };
        ConditionOrigin[] lost =
        [
            ConditionalWrite.OriginOf(last)!.Value with
            {
                TimestampMs = last.TimestampMs - 1,
            },
            ConditionalWrite.OriginOf(first)!.Value with
            {
                TimestampMs = last.TimestampMs,
            },
        ];
        foreach (ConditionOrigin origin in lost)
        {
            AppendConflictException conflict = await Assert.ThrowsAsync<AppendConflictException>(async () =>
                await outside.ProduceIfAsync("notes", [next], AppendCondition.KeyOffset(last.Offset), origin, Stop)
            );
            Assert.Contains("another one has its offset", conflict.Message);
        }
        Assert.Equal(last.Offset + 1, (await outside.ProduceAsync("notes", next, last, Stop)).Offset);
    }

    private void Configure(ISiloBuilder silo)
    {
        silo.AddStreamCoordEventSourcing("notes", options =>
        {
            (options.AddEvent<Noted>().Topic, options.PartitionCount, options.WriteTimeoutMs) = ("notes", 2, 1);
            options.KeyOf = grain => grain.Key.ToString()!.Split('#')[0];
        });
        silo.AddIncomingGrainCallFilter(async call =>
        {
            if (
                call.Request.GetArgumentCount() > 0
                && call.Request.GetArgument(0) is AppendRequest request
                && Interlocked.Exchange(ref _beforeAppend, null) is { } before
            )
            {
                await before(request);
            }
            await call.Invoke();
        });
    }

    private INotesGrain Notes(string key) => _silo.Grains.GetGrain<INotesGrain>(key);
}
