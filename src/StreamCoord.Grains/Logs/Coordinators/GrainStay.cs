using StreamCoord.Memory;

namespace StreamCoord.Grains.Coordinators;

/// <summary>Ends an idle grain that holds nothing, unless <see cref="IdleGrains"/> has room for it. Used in that grain's turns.</summary>
internal sealed class GrainStay(IGrainBase grain, ClientLimits? limits)
{
    // A deactivation would make new calls wait for these, and a join can last minutes.
    private int _pendingCount;
    private bool _isKept;

    public void BeginCall() => _pendingCount++;

    public void EndCall(bool holdsNothing)
    {
        if (--_pendingCount > 0 || !holdsNothing || _isKept)
        {
            return;
        }
        _isKept = limits?.IdleGrains.TryKeep() != false;
        if (!_isKept)
        {
            grain.DeactivateOnIdle();
        }
    }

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
