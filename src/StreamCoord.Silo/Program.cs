using StreamCoord.Silo.Hosting;

return await new SiloProgram(Console.Out, Console.Error).RunAsync(args);
