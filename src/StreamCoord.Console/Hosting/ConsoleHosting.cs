using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>Adds the console to a web application.</summary>
public static class ConsoleHosting
{
    internal const string Root = "/console";

    private const string Missing =
        "This silo does not serve the web console. Run 'streamcoord console' on your own machine, with this address as its --url. "
        + "Or start the silo with --StreamCoord:Console:Enabled=true.";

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
                    if (context.Request.Path != "/" || !IsBrowser(context.Request))
                    {
                        return next(context);
                    }
                    context.Response.Redirect($"{Root}/");
                    return Task.CompletedTask;
                }
            );

    /// <summary>For a silo without the console: tells a browser that looks for it where to get one.</summary>
    public static IApplicationBuilder UseMissingConsoleNotice(this IApplicationBuilder app) =>
        app.MapWhen(
            context => IsBrowser(context.Request) && (context.Request.Path == "/" || context.Request.Path.StartsWithSegments(Root)),
            notice => notice.Run(Results.Text(Missing, statusCode: StatusCodes.Status404NotFound).ExecuteAsync)
        );

    // Java's HTTP clients accept text/html too, and expect the REST Proxy's {}.
    private static bool IsBrowser(HttpRequest request) =>
        HttpMethods.IsGet(request.Method)
        && request.Headers.Accept.ToString().Contains("application/xhtml+xml", StringComparison.OrdinalIgnoreCase);
}
