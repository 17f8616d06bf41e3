using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace StreamCoord.Hosting.Tests;

/// <summary>A service of StreamCoord with a bug, in its loop or in a timer callback.</summary>
internal sealed class ThrowingService(Task trigger, TimeProvider? timers) : BackgroundService
{
    public const string Reason = "A bug.";

    public static Action<IServiceCollection> After(Task trigger, bool inTimer = false) =>
        services =>
            services.AddHostedService(provider => new ThrowingService(
                trigger,
                inTimer ? provider.GetRequiredService<TimeProvider>() : null
            ));

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await trigger.WaitAsync(stoppingToken);
        var bug = new InvalidOperationException(Reason);
        await using ITimer timer = timers?.CreateTimer(_ => throw bug, null, TimeSpan.Zero, Timeout.InfiniteTimeSpan) ?? throw bug;
        await new TaskCompletionSource().Task.WaitAsync(stoppingToken);
    }
}
