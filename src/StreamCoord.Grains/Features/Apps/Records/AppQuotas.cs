using System.Globalization;
using StreamCoord.Client;
using StreamCoord.Security;

namespace StreamCoord.Grains.Apps;

/// <summary>Applies the caller's quotas to the calls of topics and partitions, by delaying them. One per silo; thread-safe.</summary>
internal sealed class AppQuotas(ClientQuotas quotas, UserTraffic traffic, TimeProvider time)
{
    /// <summary>A grain call has no client id, so only user quotas apply.</summary>
    private const string NoClientId = "";

    /// <summary>A longer delay would leave too little of the time for which Orleans waits.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private static string User => (OutsideCall.Current?.Access.Caller.Principal ?? Principal.Anonymous).Name;

    /// <summary>Runs a call that transfers records, once the caller is within its quotas. The call reports its bytes.</summary>
    public Task<T> ServeAsync<T>(QuotaKind kind, Func<Task<T>> call, CancellationToken cancelled) =>
        quotas.IsEmpty ? call() : ServeLaterAsync(kind, call, cancelled);

    public void Count(QuotaKind kind, long bytes)
    {
        traffic.Add(kind, User, bytes);
        if (!quotas.IsEmpty)
        {
            quotas.Record(kind, User, NoClientId, bytes);
        }
    }

    public void TakeMutations(int partitionCount)
    {
        if (quotas.Mutate(User, NoClientId, partitionCount, isStrict: true) is (false, var wait))
        {
            traffic.AddThrottle(User, wait);
            throw Throttled(QuotaKind.ControllerMutationRate, wait);
        }
    }

    private static StreamCoordException Throttled(QuotaKind kind, TimeSpan wait) =>
        new(
            ErrorCode.ThrottlingQuotaExceeded,
            string.Create(
                CultureInfo.InvariantCulture,
                $"User '{User}' exceeded the {kind.Name()} quota. Retry in {Math.Ceiling(wait.TotalSeconds)} s."
            )
        );

    private async Task<T> ServeLaterAsync<T>(QuotaKind kind, Func<Task<T>> call, CancellationToken cancelled)
    {
        (TimeSpan wait, QuotaKind exceeded) = ((QuotaKind[])[kind, QuotaKind.RequestPercentage]).Max(each =>
            (quotas.Record(each, User, NoClientId, 0), each)
        );
        traffic.AddThrottle(User, wait);
        await (wait <= WaitMax ? Task.Delay(wait, time, cancelled) : throw Throttled(exceeded, wait));
        long begun = time.GetTimestamp();
        Task<T> served = call();
        quotas.Record(QuotaKind.RequestPercentage, User, NoClientId, time.GetElapsedTime(begun).TotalSeconds * 100);
        return await served;
    }
}
