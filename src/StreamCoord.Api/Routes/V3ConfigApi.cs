using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>The configuration of a topic, of a broker or of all brokers.</summary>
internal sealed class V3ConfigApi(RoutePath root)
{
    public ApiRoute<V3List<KafkaConfig>> List() => new(Get, root);

    public ApiRoute<KafkaConfig> Describe(string config) => new(Get, $"{root}/{config}");

    public ApiRoute Set(string config) => new(Put, $"{root}/{config}");

    public ApiRoute Reset(string config) => new(Delete, $"{root}/{config}");
}
