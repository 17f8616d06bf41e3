using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>Adds the console to a web application.</summary>
public static class ConsoleHosting
{
    internal const string Root = "/console";

    /// <summary>Registers the console. Nothing is loaded until a browser asks for it.</summary>
    public static IServiceCollection AddWebConsole(this IServiceCollection services, ConsoleOptions options) =>
        services.AddSingleton(options).AddSingleton<ConsoleApplication>();

    /// <summary>Serves the console below <c>/console</c>, and redirects browsers there from <c>/</c>.</summary>
    public static IApplicationBuilder UseWebConsole(this IApplicationBuilder app) =>
        app.Map(Root, console =>
                console.Run(context => app.ApplicationServices.GetRequiredService<ConsoleApplication>().ServeAsync(context))
            )
            .Use(next =>
                context =>
                {
                    if (!IsBrowserAtRoot(context.Request))
                    {
                        return next(context);
                    }
                    context.Response.Redirect($"{Root}/");
                    return Task.CompletedTask;
                }
            );

    // Java's HTTP clients accept text/html too, and expect the REST Proxy's {}.
    private static bool IsBrowserAtRoot(HttpRequest request) =>
        request.Path == "/"
        && HttpMethods.IsGet(request.Method)
        && request.Headers.Accept.ToString().Contains("application/xhtml+xml", StringComparison.OrdinalIgnoreCase);
}
