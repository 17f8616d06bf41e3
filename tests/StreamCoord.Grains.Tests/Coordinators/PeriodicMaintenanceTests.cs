using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Tests.Replicas;

namespace StreamCoord.Grains.Tests.Coordinators;

public sealed class PeriodicMaintenanceTests
{
    private readonly FakeTimeProvider _time = new();

    /// <summary>
    /// Regression: the tree's leader called a silo that was waiting for the tree, and could not stop until it got a response.
    /// </summary>
    [Fact]
    public async Task ARoundThatWaitsForAnAnswer_HoldsUpNoStop()
    {
        var answer = new TaskCompletionSource();
        using var maintenance = new Maintenance(_time, () => answer.Task);
        await maintenance.StartAsync();
        Assert.Equal(1, maintenance.Rounds);

        await maintenance.StopAsync();

        Assert.False(answer.Task.IsCompleted);
    }

    [Fact]
    public async Task ARoundThatFails_IsFollowedByTheNext()
    {
        using var maintenance = new Maintenance(_time, () => throw new InvalidOperationException("It fails."));
        await maintenance.StartAsync();
        while (maintenance.Rounds < 3)
        {
            _time.Advance(Maintenance.Interval);
            await Task.Yield();
        }
        await maintenance.StopAsync();
    }

    private sealed class Maintenance(TimeProvider time, Func<Task> round)
        : PeriodicMaintenance((int)Interval.TotalMilliseconds, time, NullLogger.Instance)
    {
        public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

        private readonly FirstStages _lifecycle = new();
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _rounds;

        public int Rounds => Volatile.Read(ref _rounds);

        public async Task StartAsync()
        {
            Participate(_lifecycle);
            await _lifecycle.StartAsync(int.MaxValue);
            await _begun.Task;
        }

        public Task StopAsync() => _lifecycle.StopAsync();

        protected override Task RunRoundAsync(CancellationToken stopping)
        {
            Interlocked.Increment(ref _rounds);
            _begun.TrySetResult();
            return round();
        }
    }
}
