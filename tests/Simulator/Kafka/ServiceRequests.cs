using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Kafka;

/// <summary>Calls the services that Kafka's protocol does not reach, as the HTTP gateway and the C# client do.</summary>
internal static class ServiceRequests
{
    private const int TimeoutMs = 8_000;

    /// <summary>Asks any silo that has started. Returns the default after an outage, and the call may then still take effect.</summary>
    public static async Task<TResult?> TryCallAsync<TService, TResult>(this KafkaClient client, Func<TService, Task<TResult>> call)
        where TService : notnull
    {
        (Cluster cluster, Machine machine) = (client.Cluster, client.PickMachine());
        try
        {
            return machine.Silo is { Process.HasStarted: true, IsStopping: false } silo
                ? await cluster.Network.CallAsync(cluster.Outside, silo.Process, TimeoutMs, () => call(silo.Get<TService>()))
                : default;
        }
        catch (Exception failure)
            when (SimulatedSilo.IsOutage(failure) || failure is CoordinationUnavailableException or OperationCanceledException)
        {
            client.NoteSilent(machine);
            client.World.Trace($"{client}: {typeof(TService).Name} has failed: {failure.Message}");
            return default;
        }
    }

    /// <summary>Repeats a call until its result is the awaited one.</summary>
    public static async Task<TResult> CallUntilAsync<TService, TResult>(
        this KafkaClient client,
        Func<TService, Task<TResult>> call,
        Func<TResult, bool> isAwaited
    )
        where TService : notnull
    {
        while (true)
        {
            if (await client.TryCallAsync(call) is { } result)
            {
                client.LastAttempt = $"{typeof(TService).Name} has returned {result}";
                if (isAwaited(result))
                {
                    return result;
                }
            }
            await client.World.DelayAsync(client.World.Between(100, 1_000));
        }
    }
}
