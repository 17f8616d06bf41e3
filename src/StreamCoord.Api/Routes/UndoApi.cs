using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Changes that can be undone.</summary>
internal static class UndoApi
{
    public static ApiRoute<UndoList> List(string? kind = null, string? path = null) => new(Get, "/v1/undo", ("kind", kind), ("path", path));

    public static ApiRoute<UndoPlan> Plan(string id, string? name = null, string? since = null) =>
        new(Get, $"/v1/undo/{id}", ("as", name), ("since", since));

    public static ApiRoute<UndoPlan> Run(string id, string? name, bool overwrites, string? since = null) =>
        new(Post, $"/v1/undo/{id}", ("as", name), ("since", since), ("overwrite", overwrites ? "true" : null));

    public static ApiRoute Purge(string id) => new(Delete, $"/v1/undo/{id}");
}
