using StreamCoord.Memory;

namespace StreamCoord.Grains.Coordinators;

/// <summary>Offers a grain that holds nothing to <see cref="IdleGrains"/>. Its fields are used in that grain's turns.</summary>
internal sealed class GrainStay(IGrainBase grain, ClientLimits? limits) : IIdleGrain
{
    // A deactivation would make new calls wait for these, and a join can last minutes.
    private int _pendingCount;
    private bool _holdsNothing;
    private bool _isListed;

    public void BeginCall() => _pendingCount++;

    public void EndCall(bool holdsNothing)
    {
        _pendingCount--;
        Report(holdsNothing);
    }

    public void Report(bool holdsNothing)
    {
        _holdsNothing = holdsNothing;
        if (holdsNothing && !_isListed)
        {
            _isListed = true;
            limits?.IdleGrains.Add(this);
        }
    }

    public void Evict() =>
        grain.GrainContext.Scheduler.QueueAction(() =>
        {
            _isListed = false;
            if (_holdsNothing && _pendingCount == 0)
            {
                grain.DeactivateOnIdle();
            }
        });

    /// <summary>Runs a call of a grain that only forwards to a coordinator.</summary>
    public async Task<T> ForwardAsync<T>(Func<Task<T>> call, Func<ErrorCode, string, T> refuse)
    {
        BeginCall();
        try
        {
            return await call();
        }
        catch (Exception failure) when (CoordinatorCalls.Explain(failure) is { } message)
        {
            return refuse(ErrorCode.NotCoordinator, message);
        }
        finally
        {
            EndCall(holdsNothing: true);
        }
    }
}
