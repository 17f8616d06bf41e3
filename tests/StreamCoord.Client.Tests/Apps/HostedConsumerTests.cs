using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;

namespace StreamCoord.Client.Tests.Apps;

public sealed class HostedConsumerTests(OutsideFixture outside) : IAsyncLifetime
{
    private readonly ConcurrentQueue<Parcel> _handled = [];
    private Topic<string, Parcel> _parcels = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Handled => string.Join(' ', _handled.Select(parcel => parcel.Address));

    public async ValueTask InitializeAsync() => _parcels = outside.Client.Topic<string, Parcel>(await outside.CreateTopicAsync(4));

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task AFailingRecord_HoldsUpOnlyItsPartition_AndIsNotCommitted()
    {
        await WriteAsync(0, "first", "bad", "last");
        await using (TestApp failing = await StartAsync(FailBad))
        {
            HealthReportEntry health = await Poll.ForAsync(failing.CheckHealthAsync, entry => entry.Status == HealthStatus.Degraded);
            Assert.Contains($"waits at offset 1 of {_parcels.Name}/0: IOException: no route", health.Description);
            await WriteAsync(1, "other");
            await Poll.UntilAsync(() => Handled == "first other" && failing.Warnings.Length > 5);
        }

        await using TestApp mended = await StartAsync((_, _) => Task.CompletedTask);

        await Poll.UntilAsync(() => Handled == "first other bad last");
    }

    [Theory]
    [InlineData(FailurePolicy.DeadLetter)]
    [InlineData(FailurePolicy.Skip)]
    public async Task ARecordThatIsGivenUp_IsNamed(FailurePolicy policy)
    {
        await WriteAsync(0, "bad");
        await _parcels.ProduceAsync(OutgoingRecord.Of("k", "{") with { Partition = 0 }, Stop);
        await _parcels.ProduceAsync(OutgoingRecord.Of("k", null) with { Partition = 0 }, Stop);
        await WriteAsync(0, "good");

        await using TestApp app = await StartAsync(FailBad, policy);

        await Poll.UntilAsync(() => Handled == "good");
        string fate = policy == FailurePolicy.Skip ? "skipped" : $"written to dlq.{_parcels.Name}";
        Assert.Equal(
            Enumerable.Range(0, 3).Select(offset => $"The record at offset {offset} of {_parcels.Name}/0 was {fate}."),
            app.Warnings[^3..]
        );
        await Poll.ForAsync(app.CheckHealthAsync, entry => entry.Status == HealthStatus.Healthy);
        if (policy == FailurePolicy.DeadLetter)
        {
            await using Consumer letters = outside.Client.ReadAll($"dlq.{_parcels.Name}");
            Assert.Equal(
                [("""{"address":"bad","grams":1}""", "5"), ("{", "1"), (null, "1")],
                (await letters.TakeAsync(3)).Select(letter => (letter.ValueText, letter.HeaderText("__dlq.errors.delivery.count")))
            );
        }
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task AShutdown_CommitsTheRunningRecord_OnlyIfItFinishes(bool hasTime, long committed)
    {
        await WriteAsync(0, "slow", "next");
        (TaskCompletionSource begun, TaskCompletionSource gate) = (new(TaskCreationOptions.RunContinuationsAsynchronously), new());
        await using TestApp app = await StartAsync(
            (_, stop) =>
            {
                begun.TrySetResult();
                return gate.Task.WaitAsync(stop);
            },
            FailurePolicy.Skip
        );
        await begun.Task;

        Task stopping = app.Host.StopAsync(new CancellationToken(canceled: !hasTime));
        await (hasTime ? Task.CompletedTask : stopping);
        gate.SetResult();
        await stopping;

        var offsets = await outside.Client.Groups.ListOffsetsAsync(_parcels.Name, cancellationToken: Stop);
        Assert.Equal((committed, committed), (offsets.Sum(each => each.Offset.Value), _handled.Count));
    }

    [Fact]
    public async Task MembersThatFailComeAndGo_HandleEachRecordOnce_InTheOrderOfItsKey()
    {
        const int Keys = 8,
            Rounds = 40;
        int calls = 0;
        await using TestApp staying = await StartAsync(FailSometimes, concurrency: 2);
        for (int round = 0; round < Rounds; round++)
        {
            await using TestApp? visiting = round % 8 == 0 ? await StartAsync(FailSometimes, concurrency: 2) : null;
            await Task.WhenAll(
                Enumerable.Range(0, Keys).Select(key => _parcels.ProduceAsync($"{key}", new($"{key}", round), Stop).AsTask())
            );
            await Poll.UntilAsync(() =>
                visiting is null || visiting.Messages.Any(text => text.EndsWith(": 1 partitions.", StringComparison.Ordinal))
            );
        }

        await Poll.UntilAsync(() => _handled.Count >= Keys * Rounds);

        Assert.All(_handled.GroupBy(parcel => parcel.Address, parcel => parcel.Grams), key =>
            Assert.Equal(Enumerable.Range(0, Rounds), key)
        );

        Task FailSometimes(Parcel parcel, CancellationToken stop) =>
            Interlocked.Increment(ref calls) % 7 == 0 ? throw new IOException() : Task.CompletedTask;
    }

    [Fact]
    public async Task AHandlerThatDoesNotEnd_IsCancelled_WithoutTheHostsLimit()
    {
        await WriteAsync(0, "slow");
        TaskCompletionSource<CancellationToken> begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestApp app = await TestApp.StartAsync(outside, services =>
            services
                .Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromMilliseconds(300))
                .AddSingleton<ParcelHandler.Work>(
                    (_, stop) => begun.TrySetResult(stop) ? new TaskCompletionSource().Task.WaitAsync(stop) : Task.CompletedTask
                )
                .AddConsumer<Parcel, ParcelHandler>(_parcels.Name, _parcels.Name)
        );
        CancellationToken handling = await begun.Task;

        app.Get<IHostApplicationLifetime>().StopApplication();

        await Poll.UntilAsync(() => handling.IsCancellationRequested);
    }

    [Fact]
    public async Task AMissingOrDeletedTopic_IsReported()
    {
        _parcels = outside.Client.Topic<string, Parcel>(outside.NewName());
        await using TestApp app = await StartAsync(FailBad);
        await Poll.ForAsync(app.CheckHealthAsync, entry => entry.Status == HealthStatus.Degraded);

        await WriteAsync(0, "late");

        await Poll.ForAsync(app.CheckHealthAsync, entry => entry.Status == HealthStatus.Healthy && Handled == "late");
        Assert.Contains("UNKNOWN_TOPIC", Assert.Single(app.Warnings));
        await outside.Client.Topics.DeleteAsync(_parcels.Name, Stop);
        await Poll.ForAsync(app.CheckHealthAsync, entry => entry.Status == HealthStatus.Degraded);
    }

    private static Task FailBad(Parcel parcel, CancellationToken stop) =>
        parcel.Address == "bad" ? throw new IOException("no route") : Task.CompletedTask;

    private async Task WriteAsync(int partition, params string[] addresses)
    {
        foreach (string address in addresses)
        {
            await _parcels.ProduceAsync(_parcels.Serialize("k", new(address)) with { Partition = partition }, Stop);
        }
    }

    private Task<TestApp> StartAsync(ParcelHandler.Work work, FailurePolicy policy = FailurePolicy.Retry, int concurrency = 1) =>
        TestApp.StartAsync(outside, services =>
        {
            services.AddSingleton<ParcelHandler.Work>(
                async (parcel, stop) =>
                {
                    await work(parcel, stop);
                    _handled.Enqueue(parcel);
                }
            );
            services.AddConsumer<Parcel, ParcelHandler>(_parcels.Name, _parcels.Name, options =>
                (options.OnFailure, options.Concurrency, options.RetryDelay) = (policy, concurrency, TimeSpan.FromMilliseconds(1))
            );
        });
}
