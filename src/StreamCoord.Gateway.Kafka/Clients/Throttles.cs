using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>Applies the protocol-independent client quotas to Kafka requests.</summary>
internal static class Throttles
{
    /// <summary>Returns the throttle for a request; <see cref="RequestThrottle.None"/> if no quotas are set.</summary>
    public static RequestThrottle For(this ClientQuotas quotas, string user, string clientId, IReadOnlySet<string>? claimed = null) =>
        quotas.IsEmpty ? RequestThrottle.None : new RequestThrottle(quotas, user, clientId, claimed);
}
