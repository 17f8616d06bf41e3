using System.Diagnostics;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests.Memory;

/// <summary>
/// A background client that repeatedly produces a record, fetches it and sends an HTTP request. It records its slowest round.
/// </summary>
internal sealed class SteadyClient : IAsyncDisposable
{
    private const string Topic = "steady";

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _done = new(0);
    private readonly SiloProcess _silo;
    private readonly KafkaClient _client;
    private readonly Task _working;

    private SteadyClient(SiloProcess silo, KafkaClient client)
    {
        (_silo, _client) = (silo, client);
        _working = Task.Run(WorkAsync);
    }

    /// <summary>The number of completed rounds.</summary>
    public int Rounds { get; private set; }

    /// <summary>The duration of the slowest round.</summary>
    public TimeSpan LongestRound { get; private set; }

    public static async Task<SteadyClient> StartAsync(SiloProcess silo)
    {
        await silo.Http.PutAsync($"/v1/topics/{Topic}/records:import", new StringContent("first\n"));
        return new SteadyClient(silo, await KafkaClient.ConnectAsync(silo.Kafka, Topic));
    }

    /// <summary>Waits for the given number of additional rounds. Throws if one fails.</summary>
    public async Task DoAsync(int rounds)
    {
        while (_done.Wait(0))
        {
            // Discard rounds completed before this call.
        }
        for (int i = 0; i < rounds; i++)
        {
            await await Task.WhenAny(_working, _done.WaitAsync());
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _client.DisposeAsync();
        _stop.Dispose();
        _done.Dispose();
    }

    private async Task WorkAsync()
    {
        byte[] batch = Requests.Batch("small");
        while (!_stop.IsCancellationRequested)
        {
            long started = Stopwatch.GetTimestamp();
            long offset = (await _client.ProduceAsync(Requests.Produce(Topic, batch))).BaseOffset;
            Assert.True(offset > 0);
            Assert.Equal(batch.Length, (await _client.FetchAsync(Requests.Fetch(Topic, offset, maxBytes: 1))).Records!.Value.Length);
            (await _silo.Http.GetAsync($"/v1/topics/{Topic}/partitions/0/records?offset={offset}")).EnsureSuccessStatusCode();
            TimeSpan took = Stopwatch.GetElapsedTime(started);
            LongestRound = took > LongestRound ? took : LongestRound;
            Rounds++;
            _done.Release();
        }
    }
}
