using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>A member of a group, at the URL that <see cref="Join"/> returned.</summary>
internal sealed class ConsumerApi(RoutePath url)
{
    public static ApiRoute<CreatedConsumer> Join(string group, string name) => new(Put, $"/v1/groups/{group}/consumers/{name}");

    public ApiRoute<PolledRecords> Poll(long limit, Decoding decoding) =>
        new(Post, $"{url}/poll", [("limit", limit), .. decoding.Parameters]);

    public ApiRoute Commit() => new(Post, $"{url}/commit");

    public ApiRoute Leave() => new(Delete, url);
}
