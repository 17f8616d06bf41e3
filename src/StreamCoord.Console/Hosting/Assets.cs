using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>Serves the embedded files. Every page has the same HTML, and selects its content by the URL.</summary>
internal static class Assets
{
    private static readonly Assembly Source = typeof(Assets).Assembly;
    private static readonly FileExtensionContentTypeProvider Types = new();
    private static readonly EntityTagHeaderValue Build = new($"\"{Source.ManifestModule.ModuleVersionId:N}\"");

    public static async Task<bool> TryServeAsync(HttpContext context)
    {
        string name = context.Request.Path.Value!.TrimStart('/');
        name = name.All(char.IsAsciiLetter) ? "index.html" : name;
        if (!Types.TryGetContentType(name, out string? type) || Source.GetManifestResourceStream(name) is not { } file)
        {
            return false;
        }
        context.Response.Headers.CacheControl = "no-cache";
        await Results.Stream(file, $"{type}; charset=utf-8", entityTag: Build).ExecuteAsync(context);
        return true;
    }
}
