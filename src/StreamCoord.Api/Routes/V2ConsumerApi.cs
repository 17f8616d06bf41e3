using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>A consumer instance, at the <c>base_uri</c> that <see cref="V2Api.CreateConsumer"/> returned.</summary>
internal sealed class V2ConsumerApi(RoutePath baseUri)
{
    public ApiRoute Subscribe() => new(Post, $"{baseUri}/subscription");

    public ApiRoute Records(Decoding decoding) => new(Get, $"{baseUri}/records", decoding.Parameters);

    public ApiRoute<IReadOnlyList<OffsetBody>> Commit() => new(Post, $"{baseUri}/offsets");

    public ApiRoute Close() => new(Delete, baseUri);
}
