using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Version 2 of Confluent's REST Proxy.</summary>
internal static class V2Api
{
    public static ApiRoute<IReadOnlyList<string>> TopicNames() => new(Get, "/topics");

    public static ApiRoute<V2Topic> Topic(string topic) => new(Get, $"/topics/{topic}");
}
