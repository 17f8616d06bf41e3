using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Healing and balancing.</summary>
internal static class BalanceApi
{
    public static ApiRoute<BalanceSummary> Status() => new(Get, "/v1/balance");

    public static ApiRoute<BalanceWork> Plan() => new(Get, "/v1/balance/plan");

    public static ApiRoute<BalanceSummary> Configure(string? mode = null, long? bytesPerSecond = null) =>
        new(Post, "/v1/balance:configure", ("mode", mode), ("bytes_per_second", bytesPerSecond));

    public static ApiRoute<BalanceSummary> Pause() => new(Post, "/v1/balance:pause");

    public static ApiRoute<BalanceSummary> Resume() => new(Post, "/v1/balance:resume");

    public static ApiRoute<BalanceSummary> Cancel() => new(Post, "/v1/balance:cancel");

    public static ApiRoute<BalanceSummary> Release(string topic) => new(Delete, $"/v1/balance/pins/{topic}");

    public static ApiRoute<BalanceSummary> BeginMaintenance(int broker) => new(Put, $"/v1/brokers/{broker}/maintenance");

    public static ApiRoute<BalanceSummary> EndMaintenance(int broker) => new(Delete, $"/v1/brokers/{broker}/maintenance");
}
