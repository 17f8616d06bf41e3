using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// The v2 consumers on this silo. Deletes idle consumers, and all consumers at shutdown. Thread-safe. There are at most
/// <see cref="HttpGatewayOptions.ConsumersMax"/>, and names are unique within a group.
/// </summary>
internal sealed class ConsumerInstances : IDisposable
{
    private readonly ConcurrentDictionary<(string Group, string Name), ConsumerInstance> _instances = new();
    private readonly IGrainFactory _grains;
    private readonly RequestMemory _memory;
    private readonly TimeProvider _time;
    private readonly HttpGatewayOptions _options;
    private readonly ILogger _logger;
    private readonly ITimer _expiry;
    private readonly CancellationTokenRegistration _stopping;

    // The number of consumers, including those being added. Updated with Interlocked.
    private int _count;

    /// <summary>Creates an empty registry and starts the expiry timer.</summary>
    public ConsumerInstances(
        IGrainFactory grains,
        RequestMemory memory,
        TimeProvider time,
        IOptions<HttpGatewayOptions> options,
        IHostApplicationLifetime lifetime,
        ILogger<ConsumerInstances> logger
    )
    {
        (_grains, _memory, _time, _options, _logger) = (grains, memory, time, options.Value, logger);
        var period = TimeSpan.FromMilliseconds(Math.Max(100, _options.ConsumerIdleMs / 10));
        _expiry = time.CreateTimer(_ => EndIdle(), null, period, period);
        _stopping = lifetime.ApplicationStopping.Register(EndAll);
    }

    /// <summary>Creates a consumer.</summary>
    /// <exception cref="RequestException">The name is in use or the consumer limit is reached.</exception>
    public ConsumerInstance Create(ConsumerConfig config)
    {
        if (Interlocked.Increment(ref _count) > _options.ConsumersMax)
        {
            Interlocked.Decrement(ref _count);
            RequestException.Throw(
                GatewayErrors.Unavailable(
                    $"There are {_options.ConsumersMax} consumers on this silo, the maximum that "
                        + $"{HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ConsumersMax)} allows. Delete one or retry later."
                )
            );
        }
        var instance = new ConsumerInstance(_grains, config, _memory, _time, _logger);
        if (!_instances.TryAdd((config.Group, config.Name), instance))
        {
            Interlocked.Decrement(ref _count);
            RequestException.Throw(V2Errors.ConsumerExists(config.Group, config.Name));
        }
        return instance;
    }

    /// <summary>Returns the consumer named in the request path.</summary>
    /// <exception cref="RequestException">The caller owns no consumer with that name.</exception>
    public ConsumerInstance Get(HttpContext context) =>
        Find(context)
        ?? throw new RequestException(
            V2Errors.ConsumerNotFound(RequestParameters.Group(context), RequestParameters.Route(context, "instance"))
        );

    /// <summary>Like <see cref="Get"/>, but returns null.</summary>
    public ConsumerInstance? Find(HttpContext context) =>
        _instances.TryGetValue(
            (RequestParameters.Group(context), RequestParameters.Route(context, "instance")),
            out ConsumerInstance? instance
        )
        && instance.Config.Owner == context.Caller()
        && instance.Config.IsOfV1 != ApiVersions.IsV2(context.Request.Path)
            ? instance
            : null;

    /// <summary>Deletes the consumer named in the request path. On completion it has left its group.</summary>
    /// <exception cref="RequestException">The caller owns no consumer with that name.</exception>
    public Task EndAsync(HttpContext context) => EndAsync(Get(context));

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Dispose();
        _expiry.Dispose();
    }

    /// <summary>Deletes a consumer unless that has happened.</summary>
    public async Task EndAsync(ConsumerInstance instance)
    {
        if (_instances.TryRemove(KeyValuePair.Create((instance.Config.Group, instance.Config.Name), instance)))
        {
            Interlocked.Decrement(ref _count);
            await instance.DisposeAsync();
        }
    }

    private void EndIdle()
    {
        var limit = TimeSpan.FromMilliseconds(_options.ConsumerIdleMs);
        foreach (ConsumerInstance instance in _instances.Values.Where(instance => instance.Idle >= limit))
        {
            _logger.Expired(instance.Config.Name, instance.Config.Group);
            _ = EndAndReportAsync(instance);
        }
    }

    private void EndAll()
    {
        foreach (ConsumerInstance instance in _instances.Values)
        {
            _ = EndAndReportAsync(instance);
        }
    }

    private async Task EndAndReportAsync(ConsumerInstance instance)
    {
        try
        {
            await EndAsync(instance);
        }
        catch (Exception exception)
        {
            _logger.Failed(exception, instance.Config.Name, instance.Config.Group);
        }
    }
}
