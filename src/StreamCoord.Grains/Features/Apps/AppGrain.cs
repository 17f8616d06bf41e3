using StreamCoord.Grains.Coordinators;
using StreamCoord.Memory;

namespace StreamCoord.Grains.Apps;

/// <summary>
/// The base of the grains that apps call themselves. Each silo has its own activation, which holds nothing that must last, so no call
/// depends on a third silo. An app gets only the exceptions that the interfaces name.
/// </summary>
internal abstract class AppGrain(ClientLimits? limits) : Grain
{
    private GrainStay Stay => field ??= new(this, limits);

    /// <summary>Runs one method of the interface.</summary>
    protected Task<T> RunAsync<T>(Func<Task<T>> call, CancellationToken cancelled) => RunAsync(call, convert: null, cancelled);

    /// <inheritdoc cref="RunAsync{T}(Func{Task{T}}, CancellationToken)"/>
    /// <param name="call">Its body.</param>
    /// <param name="convert">Returns another exception for the app, or null to keep this one.</param>
    /// <param name="cancelled">The app's token.</param>
    protected async Task<T> RunAsync<T>(Func<Task<T>> call, Func<Exception, Exception?>? convert, CancellationToken cancelled)
    {
        Stay.BeginCall();
        try
        {
            return await call();
        }
        // A silo that stops cancels and disposes what its calls wait for.
        catch (Exception failure)
            when (!cancelled.IsCancellationRequested
                && (failure.IsUnavailable() || failure is OperationCanceledException or ObjectDisposedException)
            )
        {
            Exception outage = Unavailable($"The cluster could not finish the call: {failure.Brief()}");
            throw convert?.Invoke(outage) ?? outage;
        }
        catch (Exception failure) when (convert?.Invoke(failure) is { } converted)
        {
            throw converted;
        }
        finally
        {
            Stay.EndCall(holdsNothing: true);
        }
    }

    /// <summary>Builds the exception for an outage, after which the outcome of a change is unknown.</summary>
    protected abstract Exception Unavailable(string message);
}
