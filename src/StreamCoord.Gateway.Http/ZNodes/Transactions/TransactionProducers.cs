using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Logging;
using StreamCoord.Client;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>
/// A pool of this silo's transactional producers, each used by one request at a time. Pooling lets requests run concurrently without the
/// cluster storing a transactional id per request. Thread-safe.
/// </summary>
internal sealed class TransactionProducers(IGrainFactory grains, ClusterIdentity identity, ILoggerFactory logging, TimeProvider time)
    : IAsyncDisposable
{
    private const int ProducersMax = 64;

    private readonly StreamCoordClient _client = new(grains, options: null, logging, time);

    // One permit per running request. A holder always finds an idle producer or an unused number.
    private readonly SemaphoreSlim _free = new(ProducersMax, ProducersMax);
    private readonly ConcurrentStack<Producer> _idle = new();

    // The transactional id suffixes that no producer uses.
    private readonly ConcurrentStack<int> _numbers = new(Enumerable.Range(0, ProducersMax).Reverse());

    // Every open producer, idle or busy, with its suffix.
    private readonly ConcurrentDictionary<Producer, int> _used = new();

    /// <summary>Runs a request with exclusive use of a producer. Discards the producer if the request fails.</summary>
    public async Task<T> RunAsync<T>(Func<Producer, Task<T>> request, CancellationToken cancellationToken)
    {
        await _free.WaitAsync(cancellationToken);
        Producer? producer = null;
        try
        {
            producer = Take();
            T result = await request(producer);
            _idle.Push(producer);
            return result;
        }
        catch when (producer is not null)
        {
            await producer.DisposeAsync();
            if (_used.TryRemove(producer, out int number))
            {
                _numbers.Push(number);
            }
            throw;
        }
        finally
        {
            _free.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (Producer producer in _used.Keys)
        {
            await producer.DisposeAsync();
        }
        _free.Dispose();
    }

    private Producer Take()
    {
        if (_idle.TryPop(out Producer? idle))
        {
            return idle;
        }
        _numbers.TryPop(out int number);
        Producer producer = _client.CreateProducer(
            new ProducerOptions
            {
                TransactionalId = string.Create(CultureInfo.InvariantCulture, $"streamcoord-http-{identity.NodeId}-{number}"),
            }
        );
        _used[producer] = number;
        return producer;
    }
}
